package bundle

import (
	"bytes"
	"crypto"
	"crypto/rsa"
	_ "embed"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/clearsign"
	pgperrors "github.com/ProtonMail/go-crypto/openpgp/errors"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
)

// redHat is Red Hat's release key 2, fingerprint 567E 347A D004 4ADE 55BA 8A5F
// 199E 2F91 FD43 1D51, from access.redhat.com/security/team/key.
//
//go:embed redhat-release-key.asc
var redHat []byte

// crcTeam is the key crc@crc.dev, fingerprint B846 55BF AC1C 8E06 7FD9 CA87 DC7E AC40 0A1B FDFB, valid until
// June 2032. It is CrcOrgPublicKey in pkg/crc/constants/keys.go of github.com/crc-org/crc.
//
//go:embed crc-bundle-key.asc
var crcTeam []byte

// signers are the key of the preset's publisher and those in a folder. The
// folder may be missing: ConfigMap trusted-keys is optional.
func signers(preset v1alpha1.CRCPreset, folder string) (openpgp.EntityList, error) {
	publisher := redHat
	if preset == v1alpha1.PresetOKD {
		publisher = crcTeam
	}
	keys, err := openpgp.ReadArmoredKeyRing(bytes.NewReader(publisher))
	if err != nil {
		return nil, step.InfraError("read the publisher's key: %w", err)
	}
	if folder == "" {
		return keys, nil
	}
	files, err := filepath.Glob(filepath.Join(folder, "[^.]*"))
	if err != nil {
		return nil, step.InfraError("read trusted keys: %w", err)
	}
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			return nil, step.InfraError("read trusted keys: %w", err)
		}
		more, err := readKeys(raw)
		if err != nil {
			return nil, step.UserError("ConfigMap trusted-keys: %s contains no OpenPGP public key, armored or binary: %w", filepath.Base(file), err)
		}
		keys = append(keys, more...)
	}
	return keys, nil
}

// readKeys reads a binary key ring, or any number of armored ones.
func readKeys(raw []byte) (openpgp.EntityList, error) {
	const begin = "-----BEGIN PGP "
	blocks := strings.Split(string(savedtext.Normalize(raw)), begin)[1:]
	if len(blocks) == 0 {
		keys, err := openpgp.ReadKeyRing(bytes.NewReader(raw))
		if err == nil && len(keys) == 0 {
			err = errors.New("it is empty")
		}
		return keys, err
	}
	var keys openpgp.EntityList
	for _, block := range blocks {
		more, err := openpgp.ReadArmoredKeyRing(strings.NewReader(begin + block))
		if err != nil {
			return nil, err
		}
		keys = append(keys, more...)
	}
	return keys, nil
}

// verify returns what a clear-signed message says, and the fingerprint of the
// key that signed it.
func (m *Mirror) verify(message *clearsign.Block) (text, signer string, err error) {
	signature, err := io.ReadAll(message.ArmoredSignature.Body)
	if err != nil {
		return "", "", fmt.Errorf("malformed: %w", err)
	}
	check := openpgp.CheckDetachedSignature
	if old := versionThree(signature); old != nil {
		check = old.check
	}
	entity, err := check(m.signers, bytes.NewReader(message.Bytes), bytes.NewReader(signature), &packet.Config{Time: m.Now})
	if err != nil {
		return "", "", err
	}
	return string(message.Bytes), fingerprint(entity), nil
}

// unverified says what to do about a list whose signature is no good.
func unverified(url string, err error) error {
	if errors.Is(err, pgperrors.ErrUnknownIssuer) {
		return step.UserError("%s is signed with a key that is not trusted: add its public key to ConfigMap trusted-keys, or set the bundle's sha256", url)
	}
	return step.UserError("%s: its signature is invalid: %w: the list was damaged or changed; set the bundle's sha256 if you know it", url, err)
}

// signedBy returns the fingerprint of the key that made the armored signature
// of a bundle that went by, given its sums. A key that is not trusted is no
// worse than no signature.
func (m *Mirror) signedBy(signature []byte, sums map[crypto.Hash]hash.Hash) (string, error) {
	made, err := detached(signature)
	if err != nil {
		return "", wrong(err)
	}
	keys := m.signers.KeysByIdUsage(*made.IssuerKeyId, packet.KeyFlagSign)
	if len(keys) == 0 {
		fmt.Fprintf(m.Progress, "the bundle is signed with key %X, which is not trusted: to trust it, add its public key to ConfigMap trusted-keys\n", *made.IssuerKeyId)
		return guestcluster.OriginUnsigned, nil
	}
	signed := sums[made.Hash]
	if signed == nil {
		return "", wrong(fmt.Errorf("%s is not supported", made.Hash))
	}
	if err := errors.Join(spent(keys[0], made, m.Now()), keys[0].PublicKey.VerifySignature(signed, made)); err != nil {
		return "", wrong(err)
	}
	signer := fingerprint(keys[0].Entity)
	fmt.Fprintf(m.Progress, "the bundle is signed with key %s\n", signer)
	return signer, nil
}

func wrong(err error) error {
	return step.UserError("the signature beside the bundle is invalid: %w: the image was damaged or changed; set the bundle's sha256 if you know it", err)
}

// detached reads a signature of a file as it is, not as text.
func detached(armored []byte) (*packet.Signature, error) {
	block, err := armor.Decode(bytes.NewReader(armored))
	if err != nil {
		return nil, err
	}
	first, err := packet.Read(block.Body)
	if err != nil {
		return nil, err
	}
	made, ok := first.(*packet.Signature)
	if !ok || made.Version != 4 || made.SigType != packet.SigTypeBinary || made.IssuerKeyId == nil {
		return nil, errors.New("its kind is not supported")
	}
	return made, nil
}

// spent says why a key is not good any more, or what it signed.
func spent(key openpgp.Key, made *packet.Signature, now time.Time) error {
	switch {
	case key.Entity.Revoked(now), key.Revoked(now), key.PublicKey.KeyExpired(key.SelfSignature, now):
		return errors.New("the key was revoked or has expired")
	case made.SigExpired(now):
		return errors.New("it has expired, or is dated in the future")
	}
	return nil
}

func fingerprint(of *openpgp.Entity) string { return fmt.Sprintf("%X", of.PrimaryKey.Fingerprint) }

// oldSignature is a signature packet of version 3 (RFC 4880, section 5.2.2),
// which older lists have and the library does not read.
type oldSignature []byte

// versionThree returns the first packet if it is one.
func versionThree(signature []byte) oldSignature {
	const tag, least = 2, 21
	first, err := packet.NewOpaqueReader(bytes.NewReader(signature)).Next()
	if err != nil || first.Tag != tag || len(first.Contents) <= least || first.Contents[0] != 3 {
		return nil
	}
	return first.Contents
}

// digests are the hashes that are still good, by their OpenPGP numbers.
var digests = map[byte]crypto.Hash{8: crypto.SHA256, 9: crypto.SHA384, 10: crypto.SHA512}

// check does for an old RSA signature what openpgp.CheckDetachedSignature does
// for all others. Type and time are signed with the text.
func (s oldSignature) check(keys openpgp.KeyRing, signed, _ io.Reader, config *packet.Config) (*openpgp.Entity, error) {
	digest, found := digests[s[16]]
	if !found || s[1] != 5 || s[2] > byte(packet.SigTypeText) {
		return nil, fmt.Errorf("type %d with hash %d is not supported", s[2], s[16])
	}
	hash := digest.New()
	if _, err := io.Copy(hash, signed); err != nil {
		return nil, err
	}
	hash.Write(s[2:7])
	for _, key := range keys.KeysByIdUsage(binary.BigEndian.Uint64(s[7:15]), packet.KeyFlagSign) {
		public, ok := key.PublicKey.PublicKey.(*rsa.PublicKey)
		if !ok || len(s)-21 > public.Size() {
			continue
		}
		if err := spent(key, &packet.Signature{}, config.Now()); err != nil {
			return nil, err
		}
		value := make([]byte, public.Size())
		copy(value[public.Size()-(len(s)-21):], s[21:])
		return key.Entity, rsa.VerifyPKCS1v15(public, digest, hash.Sum(nil), value)
	}
	return nil, pgperrors.ErrUnknownIssuer
}
