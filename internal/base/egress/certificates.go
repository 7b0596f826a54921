package egress

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/cert"

	"opdev.io/guestcluster/internal/base/savedtext"
)

// trustStore is the content of one or more files of certificates.
type trustStore struct {
	usable []*x509.Certificate
	// leftOut has an error for each certificate that isUnsupported.
	leftOut []error
}

// isUnsupported recognizes an intact certificate that programs in Go, such as containerd, cannot use.
// The trust stores of older systems have one. The package x509 has no type for this error.
func isUnsupported(err error) bool {
	return err != nil && strings.Contains(err.Error(), "negative serial number")
}

// Certificates returns the certificates of a PEM or DER file as PEM, without the text around them.
// It leaves out one with a negative serial number if others remain.
func Certificates(file []byte) ([]byte, error) {
	store, err := parseFile(file)
	if err != nil {
		return nil, err
	}
	return store.encode()
}

// LeftOut says which certificates of the ConfigMap of trustedCARef the clusters do not get, and why.
func LeftOut(configMap *corev1.ConfigMap) []error {
	store, _ := parseConfigMap(configMap) // Resolve reports the error.
	return store.leftOut
}

func (s trustStore) encode() ([]byte, error) {
	if len(s.usable) == 0 && len(s.leftOut) > 0 {
		return nil, s.leftOut[0]
	}
	return cert.EncodeCertificates(s.usable...)
}

func parseConfigMap(configMap *corev1.ConfigMap) (trustStore, error) {
	files := map[string][]byte{}
	maps.Copy(files, configMap.BinaryData)
	for key, text := range configMap.Data {
		files[key] = []byte(text)
	}
	var all trustStore
	for _, key := range slices.Sorted(maps.Keys(files)) {
		store, err := parseFile(files[key])
		if err != nil {
			return trustStore{}, fmt.Errorf("key %s: %w", key, err)
		}
		all.usable = append(all.usable, store.usable...)
		for _, cause := range store.leftOut {
			all.leftOut = append(all.leftOut, fmt.Errorf("key %s: %w", key, cause))
		}
	}
	return all, nil
}

func parseFile(file []byte) (trustStore, error) {
	der, err := x509.ParseCertificates(file)
	switch {
	case err == nil:
		return trustStore{usable: der}, nil
	case isUnsupported(err):
		return trustStore{leftOut: []error{err}}, nil
	}
	// The newline separates files that were joined without a final one.
	text := bytes.ReplaceAll(savedtext.Normalize(file), []byte("-----BEGIN"), []byte("\n-----BEGIN"))
	var store trustStore
	blocks := 0
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		blocks++
		if block.Type != cert.CertificateBlockType {
			return trustStore{}, fmt.Errorf("block %d is a %s; include certificates only", blocks, block.Type)
		}
		parsed, err := x509.ParseCertificate(block.Bytes)
		switch {
		case isUnsupported(err):
			store.leftOut = append(store.leftOut, fmt.Errorf("certificate %d: %w", blocks, err))
		case err != nil:
			return trustStore{}, fmt.Errorf("certificate %d: %w", blocks, err)
		default:
			store.usable = append(store.usable, parsed)
		}
	}
	if len(bytes.TrimSpace(text)) > 0 && blocks < max(1, bytes.Count(text, []byte("-----BEGIN"))) {
		return trustStore{}, errors.New("not valid PEM; include each certificate from its BEGIN line to its END line")
	}
	return store, nil
}
