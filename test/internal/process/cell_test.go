//go:build integration && linux

package process

import (
	"os"
	"runtime"
	"testing"
)

func TestMain(m *testing.M) {
	BecomeRoot()
	m.Run()
}

func TestAnyUserCanEnterACell(t *testing.T) {
	runtime.LockOSThread() // the thread ends with the test, and its namespaces too
	c := &cell{name: "replica", dir: t.TempDir()}
	if err := c.enter(); err != nil {
		t.Fatal(err)
	}
	defer c.close()
	if name, err := os.Hostname(); name != c.name {
		t.Errorf("the host name is %q, want %q: %v", name, c.name, err)
	}
}
