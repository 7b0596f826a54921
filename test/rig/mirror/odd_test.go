//go:build integration && linux

package mirror

import (
	"archive/tar"
	"path/filepath"
	"testing"
)

func TestEveryOddBundleHasAVersionOfItsOwn(t *testing.T) {
	seen := map[string]bool{}
	for _, odd := range Odds {
		if seen[odd.Version] || odd.What == "" {
			t.Errorf("version %s is there twice or says nothing", odd.Version)
		}
		seen[odd.Version] = true
	}
}

func odd(t *testing.T, version string) ([]member, error) {
	t.Helper()
	o, found := OddOf(version)
	if !found {
		t.Fatalf("no odd bundle %s", version)
	}
	dir, err := o.Make(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return read(t, filepath.Join(dir, o.options().File()))
}

func TestSparseMembersOfBothKinds(t *testing.T) {
	for version, want := range map[string]byte{"4.98.2": tar.TypeReg, "4.98.3": tar.TypeGNUSparse} {
		all, err := odd(t, version)
		if err != nil {
			t.Fatal(err)
		}
		disk := all[2]
		if disk.Typeflag != want || disk.size <= 320<<10 || virtualSize(disk.head) != Size31 {
			t.Errorf("%s: type %q, %d bytes, virtual size %d", version, disk.Typeflag, disk.size, virtualSize(disk.head))
		}
		if pax := disk.PAXRecords["GNU.sparse.realsize"] != ""; pax != (want == tar.TypeReg) {
			t.Errorf("%s: PAX records %v", version, disk.PAXRecords)
		}
	}
}
