package butane

import (
	"fmt"
	"strings"
	"testing"
)

func TestYAMLOverALimitIsRefused(t *testing.T) {
	unit := "&a {name: a.service, contents: " + strings.Repeat("a", 10_000) + "}"
	for cause, text := range map[string]string{
		"repeats keys":   strings.Repeat("storage: {}\n", 300),
		"aliases expand": "systemd: {units: [" + unit + strings.Repeat(", *a", 200) + "]}",
	} {
		_, err := Translate([]byte("variant: fcos\nversion: 1.4.0\n"+text), nil, false)
		if !strings.Contains(fmt.Sprint(err), cause) {
			t.Errorf("got %.200v, want %q", err, cause)
		}
	}
}
