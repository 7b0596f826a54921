package egress

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"

	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/internal/base/savedtext"
)

// Certificates returns the certificates of a PEM or DER file as PEM, without the text around them.
func Certificates(file []byte) ([]byte, error) {
	if der, err := x509.ParseCertificates(file); err == nil {
		return cert.EncodeCertificates(der...)
	}
	// The newline separates files that were joined without a final one.
	text := bytes.ReplaceAll(savedtext.Normalize(file), []byte("-----BEGIN"), []byte("\n-----BEGIN"))
	var all []*x509.Certificate
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != cert.CertificateBlockType {
			return nil, fmt.Errorf("block %d is a %s; include certificates only", len(all)+1, block.Type)
		}
		parsed, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d: %w", len(all)+1, err)
		}
		all = append(all, parsed)
	}
	if len(bytes.TrimSpace(text)) > 0 && len(all) < max(1, bytes.Count(text, []byte("-----BEGIN"))) {
		return nil, errors.New("not valid PEM; include each certificate from its BEGIN line to its END line")
	}
	return cert.EncodeCertificates(all...)
}
