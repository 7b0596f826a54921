//go:build integration && linux

package ci

import (
	"bytes"
	"os"
	"os/exec"
	"testing"
)

// Git for Windows sets core.autocrlf, and bash refuses a script with CRLF.
func TestACheckoutOnWindowsKeepsTheLineEndings(t *testing.T) {
	attributes, err := os.ReadFile("../../.gitattributes")
	if err != nil {
		t.Fatal(err)
	}
	m := newMachine(t)
	m.write(".gitattributes", string(attributes))
	files := []string{"node.sh", "Makefile", "pool.yaml"}
	for _, name := range files {
		m.write(name, "first\nsecond\n")
	}
	const script = "git init -q; git add .; git -c core.autocrlf=true checkout-index --all --prefix=clone/"
	checkout := exec.Command("sh", "-ec", script)
	checkout.Dir, checkout.Env = m.dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + m.dir}
	out, err := checkout.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, name := range files {
		text, err := os.ReadFile(m.path("clone/" + name))
		if err != nil || bytes.Contains(text, []byte("\r")) {
			t.Errorf("%s has %q: %v", name, text, err)
		}
	}
}
