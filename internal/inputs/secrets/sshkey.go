package secrets

import (
	"bytes"
	"strings"

	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/reconciler/bootkey"
)

// BootKey returns the private key that a crc disk trusts at first boot.
func BootKey(secret *corev1.Secret) Input {
	return find(secret, parsePrivateKey, guestcluster.BootKeyKey, corev1.SSHAuthPrivateKey)
}

// AuthorizedKeys returns public keys, one per line. Of a private key it returns only the public half.
func AuthorizedKeys(secret *corev1.Secret) Input {
	return find(secret, parsePublicKeys, guestcluster.NodeSSHKeyKey, guestcluster.SSHPublicKeyKey, corev1.SSHAuthPrivateKey)
}

func parsePrivateKey(key string, stored []byte) Input {
	value := stored
	if bootkey.Problem(value) != "" {
		value = trimLines(stored)
	}
	if problem := bootkey.Problem(value); problem != "" {
		return Input{Problem: "has no usable key " + key + ": it " + problem}
	}
	return Input{Value: value, Stored: stored}
}

func parsePublicKeys(key string, stored []byte) Input {
	var value []byte
	text := trimLines(stored)
	for line := range bytes.Lines(text) {
		if _, _, _, _, err := ssh.ParseAuthorizedKey(line); err == nil {
			value = append(value, line...)
		}
	}
	// A private key under a public name is a mistake that its owner should hear of.
	if value == nil && !strings.HasSuffix(key, ".pub") {
		if signer, err := ssh.ParsePrivateKey(text); err == nil {
			value = ssh.MarshalAuthorizedKey(signer.PublicKey())
		}
	}
	if value == nil {
		return Input{Problem: "has no SSH public key under key " + key + " (one line in OpenSSH format, as ssh-keygen -y prints it)"}
	}
	return Input{Value: value, Stored: stored}
}

// trimLines decodes text, removes indentation and ends each line with LF.
func trimLines(stored []byte) []byte {
	var text []byte
	for line := range bytes.Lines(bytes.ReplaceAll(savedtext.Normalize(stored), []byte("\r"), []byte("\n"))) {
		text = append(append(text, bytes.TrimSpace(line)...), '\n')
	}
	return text
}
