package faults

import (
	"os"
	"path/filepath"
	"testing"
)

func TestParseRefusesUnknownNames(t *testing.T) {
	if _, err := Parse([]string{"sudo-denied", "sudo-deny"}); err == nil {
		t.Error("a misspelt fault passed")
	}
}

func TestLaterFilesWin(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"disk": "# a comment with words\nversion=4.20.1\ncerts=near", "start": "version=4.20.2,sudo-denied\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	set, err := Read(filepath.Join(dir, "disk"), filepath.Join(dir, "missing"), filepath.Join(dir, "start"))
	if err != nil {
		t.Fatal(err)
	}
	if set[Certs] != "near" || !set.Has(SudoDenied) || set[Version] != "4.20.2" {
		t.Errorf("got %v", set)
	}
}
