package v1alpha1

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

// A count that is left out of a patch keeps its old value.
func TestPoolStatusWritesZeros(t *testing.T) {
	raw, err := json.Marshal(ClusterPoolStatus{})
	if err != nil {
		t.Fatal(err)
	}
	counts, kind := 0, reflect.TypeFor[ClusterPoolStatus]()
	for i := range kind.NumField() {
		if kind.Field(i).Type.Kind() != reflect.Int32 {
			continue
		}
		counts++
		name, _, _ := strings.Cut(kind.Field(i).Tag.Get("json"), ",")
		if !strings.Contains(string(raw), `"`+name+`":0`) {
			t.Errorf("an empty status has no %s: %s", name, raw)
		}
	}
	if counts < 8 {
		t.Errorf("the status has only %d counts", counts)
	}
}
