package broker

import (
	"runtime"
	"testing"
	"weak"
)

func TestFinishedSubtestKeepsNothing(t *testing.T) {
	var world weak.Pointer[[1 << 10]byte]
	t.Run("group", func(t *testing.T) {
		t.Parallel()
		t.Cleanup(func() {
			if runtime.GC(); world.Value() != nil {
				t.Error("what a finished cleanup refers to is still in memory")
			}
		})
		t.Run("world", func(t *testing.T) {
			t.Parallel()
			kept := new([1 << 10]byte)
			world = weak.Make(kept)
			Releasing(t).Cleanup(func() { kept[0]++ })
		})
	})
}
