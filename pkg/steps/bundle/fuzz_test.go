package bundle

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp/clearsign"

	"opdev.io/guestcluster/pkg/steps/bundle/bundletest"
)

// FuzzParseInfo: whatever a bundle says of itself, an error or names that can
// be used as they are.
func FuzzParseInfo(f *testing.F) {
	raw, err := json.Marshal(bundletest.Info())
	if err != nil {
		f.Fatal(err)
	}
	f.Add(raw)
	f.Fuzz(func(t *testing.T, raw []byte) {
		info, err := ParseInfo(raw, source)
		if err != nil {
			return
		}
		for _, name := range []string{info.Disk, info.Key, info.Kubeconfig} {
			if !memberPattern.MatchString(name) {
				t.Errorf("took the name %q", name)
			}
		}
		if info.DiskSize <= 0 || info.OCPVersion != source.Version {
			t.Errorf("took %+v", info)
		}
	})
}

// FuzzChecksums: a checksum is found only in a line with exactly the file's name.
func FuzzChecksums(f *testing.F) {
	sum := bundletest.SHA256(nil)
	f.Add(sum + "  a.crcbundle\n" + sum + " *b.crcbundle\n")
	f.Add("SHA256 (./a.crcbundle) = " + sum + "\r\n")
	f.Fuzz(func(t *testing.T, list string) {
		got, err := find(list, "https://mirror/list", "a.crcbundle")
		if err == nil && (!sumPattern.MatchString(got) || !bytes.Contains(bytes.ToLower([]byte(list)), []byte(got))) {
			t.Errorf("found %q", got)
		}
		if err == nil && !isList(list, "a.crcbundle") {
			t.Errorf("a list with the checksum %s would be retried", got)
		}
	})
}

// FuzzSignedList: no bytes but Red Hat's are taken for a list that it signed.
func FuzzSignedList(f *testing.F) {
	raw, err := os.ReadFile("testdata/sha256sum.txt.sig")
	if err != nil {
		f.Fatal(err)
	}
	keys, err := signers("", "")
	if err != nil {
		f.Fatal(err)
	}
	m := &Mirror{signers: keys, Now: time.Now}
	genuine, _ := clearsign.Decode(raw)
	f.Add(raw)
	f.Fuzz(func(t *testing.T, raw []byte) {
		message, _ := clearsign.Decode(raw)
		if message == nil {
			return
		}
		if text, _, err := m.verify(message); err == nil && text != string(genuine.Bytes) {
			t.Errorf("took %q", text)
		}
	})
}

// FuzzMembers checks that, for any tar stream, Next returns only file names without a directory or special characters,
// and returns at most maxEntries of them.
func FuzzMembers(f *testing.F) {
	for _, way := range []string{bundletest.Dense, bundletest.GNU, bundletest.PAX} {
		members := bundletest.Members(bundletest.Info())
		members[1].Data, members[1].Sparse = members[1].Data[:8<<10], way
		f.Add(bundletest.Tar(bundletest.Top, members...))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		archive, err := OpenArchive(bytes.NewReader(bundletest.ZstdWindow(raw, 17)))
		if err != nil {
			return
		}
		defer archive.Close()
		for range maxEntries + 1 {
			name, _, err := archive.Next()
			if err != nil {
				return
			}
			if !memberPattern.MatchString(name) {
				t.Errorf("took the name %q", name)
			}
			if _, err := io.CopyN(io.Discard, archive, 1<<20); err != nil && !errors.Is(err, io.EOF) {
				return
			}
		}
		t.Error("more members than are allowed")
	})
}
