package quantity

import (
	"encoding/json"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
)

func TestOnlyHugeExponentsAreRefused(t *testing.T) {
	for text, accepted := range map[string]bool{
		"500m": true, "1Gi": true, "1e3": true, "1E-999": true, "12345": true, "1e-1000": false, "+.5E+0999999999": false,
	} {
		if _, err := Parse(text); (err == nil) != accepted {
			t.Errorf("%s: got %v", text, err)
		}
	}
	if MayStall([]byte(`{"image":"app@sha256:3e1234ab","revision":"4e99999f"}`)) {
		t.Error("a digest counts as a quantity")
	}
}

func FuzzNoQuantityStalls(f *testing.F) {
	for _, text := range []string{"1e-999999999", "\u00a01e-999999999 ", "1E2147483647", "1e-999"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		began := time.Now()
		_, _ = Parse(text)
		if encoded, _ := json.Marshal(text); !MayStall(encoded) {
			_ = json.Unmarshal(encoded, &resource.Quantity{})
		}
		if took := time.Since(began); took > time.Minute {
			t.Errorf("%q took %s", text, took)
		}
	})
}
