package bundle

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/clearsign"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/bundle/bundletest"
	"opdev.io/guestcluster/pkg/steps/step"
)

// published is sha256sum.txt.sig of version 5.0.0 as mirror.openshift.com has it.
func published(t *testing.T) string {
	t.Helper()
	raw, err := os.ReadFile("testdata/sha256sum.txt.sig")
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

func TestRedHatsListsAreVerified(t *testing.T) {
	m := newBench(t).client()
	verify := func(message string) (text, signer string, err error) {
		block, _ := clearsign.Decode([]byte(message))
		if block == nil {
			return "", "", errors.New("no message")
		}
		return m.verify(block)
	}
	text, signer, err := verify("text before\n" + published(t) + "text behind\n")
	if err != nil || signer != "567E347AD0044ADE55BA8A5F199E2F91FD431D51" {
		t.Fatalf("signer %q: %v", signer, err)
	}
	sum, err := find(text, "list", "crc_libvirt_5.0.0_amd64.crcbundle")
	if err != nil || sum != "01abffc5d27552ba1427a184e62596a0f2b208e976b0bbf320d8a25c199b7f60" || strings.Contains(text, "text ") {
		t.Errorf("%q in %q: %v", sum, text, err)
	}
	for name, message := range map[string]string{
		"a digit changed":      strings.Replace(published(t), "01abff", "01abfe", 1),
		"a line added":         strings.Replace(published(t), "\n01abff", "\n00\n01abff", 1),
		"without a signature":  "-----BEGIN PGP SIGNED MESSAGE-----\n\nx\n",
		"a signature of noise": strings.Replace(published(t), "iQIcBAEBCAAG", "iQIcBAEBCAAH", 1),
	} {
		if text, _, err := verify(message); err == nil {
			t.Errorf("%s: took %q", name, text)
		}
	}
}

// signer is a person with a key; the mirror serves what is signed with it.
type signer struct{ *openpgp.Entity }

func newSigner(t *testing.T, algorithm packet.PublicKeyAlgorithm) signer {
	t.Helper()
	entity, err := openpgp.NewEntity("Somebody", "", "somebody@example.com", &packet.Config{Algorithm: algorithm, RSABits: 2048})
	if err != nil {
		t.Fatal(err)
	}
	return signer{entity}
}

// folder holds the public key as the mounted ConfigMap does.
func (s signer) folder(t *testing.T) string {
	t.Helper()
	var text bytes.Buffer
	w, err := armor.Encode(&text, openpgp.PublicKeyType, nil)
	if err == nil {
		err = s.Serialize(w)
	}
	if err == nil {
		err = w.Close()
	}
	dir := t.TempDir()
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "somebody.asc"), text.Bytes(), 0o600)
	}
	if err == nil {
		err = os.Mkdir(filepath.Join(dir, "..data"), 0o700)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func (s signer) sign(t *testing.T, text string) string {
	t.Helper()
	var out bytes.Buffer
	w, err := clearsign.Encode(&out, s.PrivateKey, nil)
	if err == nil {
		_, err = w.Write([]byte(text))
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// signFile makes a signature of its own, as gpg --armor --detach-sig does.
func (s signer) signFile(t *testing.T, file []byte, digest crypto.Hash) []byte {
	t.Helper()
	var out bytes.Buffer
	if err := openpgp.ArmoredDetachSign(&out, s.Entity, bytes.NewReader(file), &packet.Config{DefaultHash: digest}); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// signOld makes a signature packet of version 3, as gpg did until 2.0.
func (s signer) signOld(t *testing.T, text string, kind packet.SignatureType) string {
	t.Helper()
	body := []byte{3, 5, byte(kind), 0x60, 0, 0, 0}
	body = binary.BigEndian.AppendUint64(body, s.PrimaryKey.KeyId)
	body = append(body, byte(packet.PubKeyAlgoRSA), 8)
	sum := sha256.New()
	sum.Write([]byte(strings.ReplaceAll(strings.TrimSuffix(text, "\n"), "\n", "\r\n")))
	sum.Write(body[2:7])
	digest := sum.Sum(nil)
	value, err := rsa.SignPKCS1v15(rand.Reader, s.PrivateKey.PrivateKey.(*rsa.PrivateKey), crypto.SHA256, digest)
	if err != nil {
		t.Fatal(err)
	}
	value = bytes.TrimLeft(value, "\x00")
	body = append(append(body, digest[:2]...), byte(len(value)*8>>8), byte(len(value)*8))
	body = append(body, value...)
	var out bytes.Buffer
	out.WriteString("-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\n" + text)
	w, err := armor.Encode(&out, "PGP SIGNATURE", nil)
	if err == nil {
		_, err = w.Write(append([]byte{0x80 | 2<<2 | 1, byte(len(body) >> 8), byte(len(body))}, body...))
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestSignedListsWin(t *testing.T) {
	const list = bundletest.Dir + "sha256sum.txt"
	sum := bundletest.SHA256([]byte("signed"))
	text := sum + "  " + bundletest.FileName + "\n"
	modern, old, stolen := newSigner(t, packet.PubKeyAlgoEdDSA), newSigner(t, packet.PubKeyAlgoRSA), newSigner(t, packet.PubKeyAlgoRSA)
	if err := stolen.RevokeKey(packet.KeyCompromised, "stolen", nil); err != nil {
		t.Fatal(err)
	}
	const plain = packet.SigTypeText
	for name, tt := range map[string]struct {
		message string
		keys    string
		text    string
	}{
		"a modern key":                  {modern.sign(t, text), modern.folder(t), ""},
		"an old signature":              {old.signOld(t, text, plain), old.folder(t), ""},
		"a message behind a line":       {"\n" + modern.sign(t, text), modern.folder(t), ""},
		"a key that was revoked":        {stolen.sign(t, text), stolen.folder(t), "signature is invalid"},
		"the same with the old packet":  {stolen.signOld(t, text, plain), stolen.folder(t), "revoked"},
		"a signature of something else": {old.signOld(t, text, packet.SigTypeGenericCert), old.folder(t), "not supported"},
		"an old signature of more text": {strings.Replace(old.signOld(t, text, plain), "\n\n", "\n\n00  other\n", 1), old.folder(t), "signature is invalid"},
		"a key that nobody trusts":      {modern.sign(t, text), "", "add its public key to ConfigMap trusted-keys"},
		"an old one that nobody trusts": {old.signOld(t, text, plain), modern.folder(t), "add its public key to ConfigMap trusted-keys"},
		"a list that was changed":       {strings.Replace(modern.sign(t, text), sum[:8], "00000000", 1), modern.folder(t), "signature is invalid"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.mirror.Put(list+".sig", []byte(tt.message))
			b.source.KeysDir = tt.keys
			got, err := b.client().Checksum(context.Background())
			if tt.text != "" {
				wants(t, err, step.ExitUser, tt.text, "sha256sum.txt.sig")
				return
			}
			if err != nil || got.SHA256 != sum || len(got.Origin) != 40 {
				t.Errorf("%+v: %v", got, err)
			}
		})
	}
}

// Whoever can make the signed list fail for a while must not get the unsigned one read.
func TestABusyServerIsNoMissingSignature(t *testing.T) {
	b := newBench(t)
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		signed := strings.HasSuffix(r.URL.Path, ".sig")
		if signed {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		return signed
	})
	_, err := b.client().Checksum(context.Background())
	wants(t, err, step.ExitInfra, "sha256sum.txt.sig", "503")
}

// Some mirrors answer every path with a page, others have a detached signature there.
func TestWhatIsNoSignedListIsNone(t *testing.T) {
	b := ownMirror(t)
	b.mirror.Put(bundletest.Dir+"sha256sum.txt.sig", []byte("-----BEGIN PGP SIGNATURE-----\n\niQ==\n-----END PGP SIGNATURE-----\n"))
	got, err := b.client().Checksum(context.Background())
	if want := (Checksum{bundletest.SHA256(bundletest.Default()), guestcluster.OriginUnsigned}); err != nil || got != want {
		t.Errorf("%+v: %v", got, err)
	}
}

func TestASignedListByItsOwnURL(t *testing.T) {
	b, who := newBench(t), newSigner(t, packet.PubKeyAlgoEdDSA)
	b.mirror.Put("/signed", []byte(who.sign(t, bundletest.SHA256(nil)+"  "+bundletest.FileName+"\n")))
	b.source.SHA256URL, b.source.KeysDir = "https://mirror.example.com/signed", who.folder(t)
	if got, err := b.client().Checksum(context.Background()); err != nil || got.Origin == guestcluster.OriginUnsigned {
		t.Errorf("%+v: %v", got, err)
	}
}

func TestASignedListWithoutTextIsAnError(t *testing.T) {
	b, who := newBench(t), newSigner(t, packet.PubKeyAlgoEdDSA)
	_, signature, _ := strings.Cut(who.sign(t, "text\n"), "-----BEGIN PGP SIGNATURE-----")
	list := "-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\n-----BEGIN PGP SIGNATURE-----" + signature
	b.mirror.Put(bundletest.Dir+"sha256sum.txt.sig", []byte(list))
	b.source.KeysDir = who.folder(t)
	_, err := b.client().Checksum(t.Context())
	wants(t, err, step.ExitUser, "sha256sum.txt.sig", "signature is invalid")
}

func TestAKeyThatIsNone(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "mine"), []byte("no key"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := signers("", dir)
	wants(t, err, step.ExitUser, "trusted-keys: mine contains no OpenPGP public key")
}
