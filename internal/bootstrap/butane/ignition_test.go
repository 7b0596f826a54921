//go:build integration

package butane

import (
	"bytes"
	"os/exec"
	"testing"
)

// validate runs Ignition's own validator, which hack/test.sh installs.
func validate(t *testing.T, config []byte) {
	t.Helper()
	validator := exec.Command("ignition-validate", "-")
	validator.Stdin = bytes.NewReader(config)
	if out, err := validator.CombinedOutput(); err != nil || bytes.Contains(out, []byte("nused key")) {
		t.Errorf("ignition-validate: %v\n%s\n%s", err, out, config)
	}
}

func TestIgnitionAcceptsEachVersion(t *testing.T) {
	for input := range accepted {
		for _, version := range []string{"1.1.0", "1.2.0", "1.3.0", "1.4.0"} {
			got, err := Translate([]byte("variant: fcos\nversion: "+version+"\n"+input), assets, false)
			if err != nil {
				t.Fatalf("%s: %v", input, err)
			}
			validate(t, got)
		}
	}
}

// FuzzTranslate requires that Ignition accepts every output.
func FuzzTranslate(f *testing.F) {
	for _, inputs := range []map[string]string{accepted, refused} {
		for input := range inputs {
			f.Add(header + input)
		}
	}
	f.Fuzz(func(t *testing.T, input string) {
		if out, err := Translate([]byte(input), assets, true); err == nil {
			validate(t, out)
		} else if goType.MatchString(err.Error()) && !goType.MatchString(input) {
			t.Error(err)
		}
	})
}
