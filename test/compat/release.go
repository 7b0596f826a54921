package compat

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
)

// Release is the commit that the working tree must stay compatible with.
const Release = "03b45f7fb7fe66b03042c927db8720e274d86d52"

// Export writes the files of Release from a repository into an existing folder.
func Export(repository, folder string) error {
	if _, err := Output(repository, "git", "cat-file", "-e", Release+"^{commit}"); err != nil {
		return fmt.Errorf("release %.7s is not in this checkout's history; in a shallow clone, run git fetch --unshallow: %w", Release, err)
	}
	archive, err := Output(repository, "git", "archive", Release)
	if err != nil {
		return err
	}
	tar := exec.Command("tar", "-x", "-C", folder)
	tar.Stdin = strings.NewReader(archive)
	if out, err := tar.CombinedOutput(); err != nil {
		return fmt.Errorf("extract release %.7s: %w\n%s", Release, err, out)
	}
	return nil
}

// Output runs a command in a folder and returns its standard output.
func Output(folder string, command ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir, cmd.Stderr = folder, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s%s", strings.Join(command, " "), err, out, &stderr)
	}
	return string(out), nil
}
