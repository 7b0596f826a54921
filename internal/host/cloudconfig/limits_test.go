package cloudconfig

import (
	"fmt"
	"strings"
	"testing"
)

func TestYAMLOverALimitIsRefused(t *testing.T) {
	file := func(path, content string) string {
		return fmt.Sprintf("- {path: %s, append: true, content: %q}\n", path, content)
	}
	repeats := func(n int) string { return strings.Repeat("sesame: open\n", n) }
	const files, exceeds = "write_files:\n", ": the YAML exceeds a limit: "
	init, join := kubeadmFiles[0], kubeadmFiles[1]
	// The error is empty for data that is accepted.
	for name, tt := range map[string]struct{ text, want string }{
		"one repeated key":     {files + file(init, repeats(2)), ""},
		"a file of no kubeadm": {files + file("/etc/other.yaml", repeats(300)), ""},
		"many repeated keys":   {files + file(join, repeats(300)), join + exceeds + "it repeats keys"},
		"an appended half":     {files + file(init, repeats(150)) + file(init, repeats(150)), init + exceeds},
		"very many commands":   {"runcmd: [" + strings.Repeat("a,", 300_000) + "]", "the cloud-config" + exceeds},
	} {
		_, err := Parse([]byte("#cloud-config\n" + tt.text))
		message := fmt.Sprint(err)
		if (err == nil) != (tt.want == "") || !strings.HasPrefix(message, tt.want) || strings.Contains(message, "sesame") {
			t.Errorf("%s: got %v, want %q", name, err, tt.want)
		}
	}
}
