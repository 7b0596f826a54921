package bundle

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/bundle/bundletest"
	"opdev.io/guestcluster/pkg/steps/step"
)

const listPath = bundletest.Dir + "sha256sum.txt"

// ownMirror is a user's server without a signed list.
func ownMirror(t *testing.T) *bench {
	b := newBench(t)
	b.source.BundleURL = "https://mirror.example.com" + bundletest.Dir + bundletest.FileName
	b.mirror.Put(listPath+".sig", nil)
	return b
}

func (b *bench) wantSignedChecksum() {
	b.Helper()
	got, err := b.client().Checksum(b.Context())
	if err != nil || got.SHA256 != bundletest.SHA256(bundletest.Default()) || got.Origin == guestcluster.OriginUnsigned {
		b.Errorf("%+v: %v", got, err)
	}
}

func TestABundleThatWasNotMovedIsFound(t *testing.T) {
	b := newBench(t)
	swap := strings.NewReplacer("cgw", "gone", "openshift-v4/clients", "cgw")
	b.mirror.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		r.URL.Path = swap.Replace(r.URL.Path)
		return false
	})
	b.wantSignedChecksum()
	if got, _, err := b.download(); err != nil || !bytes.Equal(got, bundletest.Default()) {
		t.Errorf("%d bytes: %v", len(got), err)
	}
	if first := b.mirror.Calls()[0]; !strings.Contains(first, "/cgw/") {
		t.Errorf("the first request is %s", first)
	}
}

func TestThePublicMirrorMustSignItsList(t *testing.T) {
	for code, want := range map[int]struct {
		exit   int
		advice string
	}{
		http.StatusForbidden: {step.ExitInfra, "gave up after 10 tries"},
		http.StatusNotFound:  {step.ExitUser, "set the bundle's sha256"},
	} {
		b := newBench(t)
		b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
			signed := strings.HasSuffix(r.URL.Path, ".sig")
			if signed {
				w.WriteHeader(code)
			}
			return signed
		})
		_, err := b.client().Checksum(t.Context())
		wants(t, err, want.exit, "sha256sum.txt.sig", want.advice)
	}
}

func TestOnlySignedListsMayComeFromAnyHost(t *testing.T) {
	const other = "elsewhere.example.com"
	b := ownMirror(t)
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Referer() != "" {
			t.Errorf("%s was told the URL %s", r.Host, r.Referer())
		}
		if r.Host != other {
			http.Redirect(w, r, "https://"+other+r.URL.Path, http.StatusFound)
		}
		return r.Host != other
	})
	_, err := b.client().Checksum(t.Context())
	wants(t, err, step.ExitUser, other+" is not allowed")
	b.mirror.Publish(bundletest.Default())
	b.wantSignedChecksum()
}

// savedForms are ASCII text as editors and shells save it.
func savedForms(text string) map[string]string {
	crlf := strings.ReplaceAll(text, "\n", "\r\n")
	return map[string]string{
		"CRLF": crlf, "BOM": "\ufeff" + text, "no final newline": strings.TrimSpace(text),
		"UTF-16": "\xff\xfe" + strings.Join(strings.Split(crlf, ""), "\x00") + "\x00",
	}
}

func TestListsAsPeopleSaveThem(t *testing.T) {
	sum, other, file := bundletest.SHA256(nil), bundletest.SHA256([]byte("x")), bundletest.FileName
	lists := savedForms(sum + "  " + file + "\n")
	lists["upper case"] = strings.ToUpper(sum) + "  " + file
	lists["a path"] = sum + "  ./my bundles/" + file
	lists["a Windows path"] = sum + ` *C:\bundles\` + file
	lists["the plain name wins"] = other + "  old/" + file + "\n" + sum + "  " + file
	lists["a comment"] = "# " + file + "\n" + sum + "  " + file
	lists["BSD"] = "SHA256 (" + file + ") = " + sum
	lists["OpenSSL"] = "SHA2-256(" + file + ")= " + sum
	lists["the checksum alone"] = sum + "\n"
	for name, list := range lists {
		b := ownMirror(t)
		b.mirror.Put(listPath, []byte(list))
		if got, err := b.client().Checksum(t.Context()); err != nil || got.SHA256 != sum {
			t.Errorf("%s: %+v: %v", name, got, err)
		}
	}
}

func readText(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (b *bench) save(file, text string) {
	b.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		b.Fatal(err)
	}
}

func TestKeysSignaturesAndCAsAsPeopleSaveThem(t *testing.T) {
	who, other := newSigner(t, packet.PubKeyAlgoEdDSA), newSigner(t, packet.PubKeyAlgoEdDSA)
	key := readText(t, who.folder(t), "somebody.asc")
	signed := who.sign(t, bundletest.SHA256(bundletest.Default())+"  "+bundletest.FileName+"\n")
	var binary bytes.Buffer
	if err := who.Serialize(&binary); err != nil {
		t.Fatal(err)
	}
	keys := savedForms(key)
	keys["binary"] = binary.String()
	keys["joined"] = readText(t, other.folder(t), "somebody.asc") + "\n" + key
	for name, text := range keys {
		t.Run(name, func(t *testing.T) {
			b := ownMirror(t)
			b.save(filepath.Join(b.source.KeysDir, "mine"), text)
			b.mirror.Put(listPath+".sig", []byte(signed))
			if list, ok := savedForms(signed)[name]; ok {
				b.mirror.Put(listPath+".sig", []byte(list))
				b.save(b.source.CABundle, savedForms(readText(t, b.source.CABundle))[name])
			}
			b.wantSignedChecksum()
		})
	}
}
