//go:build unix

package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

func TestTheSuggestedShellKeepsTheLeasesKubeconfig(t *testing.T) {
	example := regexp.MustCompile(`(?m) -- bash(.*)$`).FindStringSubmatch(runExamples)
	if example == nil {
		t.Fatal("the help of run suggests no shell")
	}
	home := t.TempDir()
	err := os.WriteFile(filepath.Join(home, ".bashrc"), []byte("export KUBECONFIG=own\n"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	shell := exec.Command("bash", append(strings.Fields(example[1]), "-i", "-c", "echo $KUBECONFIG")...)
	shell.Env = []string{"HOME=" + home, "KUBECONFIG=leased"}
	// In a session of its own, an interactive shell cannot take over the terminal of the test.
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	got, err := shell.Output()
	if err != nil || string(got) != "leased\n" {
		t.Errorf("the shell has KUBECONFIG %q, and ends with %v", got, err)
	}
}
