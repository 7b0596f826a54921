package bundletest

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/clearsign"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// newSigner returns a folder with a new public key, and a function that clear-signs with it.
func newSigner(t testing.TB) (string, func(string) []byte) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	entity, err := openpgp.NewEntity("Mirror", "", "mirror@example.com", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA})
	must(err)
	var public bytes.Buffer
	w, err := armor.Encode(&public, openpgp.PublicKeyType, nil)
	must(err)
	must(errors.Join(entity.Serialize(w), w.Close()))
	dir := t.TempDir()
	must(os.WriteFile(filepath.Join(dir, "mirror.asc"), public.Bytes(), 0o600))
	return dir, func(text string) []byte {
		var signed bytes.Buffer
		w, err := clearsign.Encode(&signed, entity.PrivateKey, nil)
		must(err)
		_, err = io.WriteString(w, text)
		must(errors.Join(err, w.Close()))
		return signed.Bytes()
	}
}
