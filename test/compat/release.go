package compat

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
)

// Releases are the released commits, oldest first. The working tree keeps the APIs of the newest,
// and reads what any of them has stored.
var Releases = []string{
	"03b45f7fb7fe66b03042c927db8720e274d86d52",
	"8c29f0598dbda6be044a35c5146b34bde2afc7d3",
	"52c28c0e590a16b34f682a766e44461d2fd8e7fd",
	"4b11656d6ff6a5389ff31cc6efbf5f154d17cf44",
	"af8a976c7a1368a3d63e21bcaa0c9218c3f28a71",
	"c0b44ec926acbf97155e83bdadefe6d34bff4c9d",
	"3f5d5bf8b317cb8b6724761fc2a9481f65be0270",
	"84ddab1a997f24c556f444adf8d10f61c18cc5db",
	"ed2ca91f0e8f8ae8ba9af1e0f82e2694d1a12f23",
	"6509d47ba36b9c4c72141330365dd91a1fb6dde9",
	"4b309191b43b258350f053e69b90bc01ab7c9712",
	"050d497c9c8356816a1bb7e889ccc283ae33b18a",
	"d6263bd365ebd009dd0a89d4f0c062015e533ce7",
	"2519f953e02881c312f2bdb683b5f91884144896",
	"9236c83c912dbd8744e9babe5b8f340e456db6f8",
}

// Export writes the files of a release from a repository into an existing folder.
func Export(repository, release, folder string) error {
	if _, err := Output(repository, "git", "cat-file", "-e", release+"^{commit}"); err != nil {
		return fmt.Errorf("release %.7s is not in this checkout's history; in a shallow clone, run git fetch --unshallow: %w", release, err)
	}
	archive, err := Output(repository, "git", "archive", release)
	if err != nil {
		return err
	}
	tar := exec.Command("tar", "-x", "-C", folder)
	tar.Stdin = strings.NewReader(archive)
	if out, err := tar.CombinedOutput(); err != nil {
		return fmt.Errorf("extract release %.7s: %w\n%s", release, err, out)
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
