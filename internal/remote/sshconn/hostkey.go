package sshconn

import (
	"bytes"
	"fmt"
	"net"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// maxKeyLength is the bound of a Host's spec.hostKey.
const maxKeyLength = 4096

var (
	plainAlgorithms = []string{ssh.KeyAlgoED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256}
	certAlgorithms  = []string{ssh.CertAlgoED25519v01, ssh.CertAlgoECDSA256v01, ssh.CertAlgoECDSA384v01, ssh.CertAlgoECDSA521v01, ssh.CertAlgoRSASHA512v01, ssh.CertAlgoRSASHA256v01}
)

// keyAlgorithms prefers the types of the trusted keys. The other types follow,
// so that a server that lost such a key presents its new one.
func (s *server) keyAlgorithms() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	trusted := s.known.Keys
	if len(trusted) == 0 && s.pin != nil {
		trusted = []ssh.PublicKey{s.pin}
	}
	var preferred, others []string
	if len(s.known.Authorities) > 0 {
		preferred = slices.Clone(certAlgorithms)
	}
	for _, algorithm := range plainAlgorithms {
		keyType := algorithm
		if strings.HasPrefix(algorithm, "rsa-") {
			keyType = ssh.KeyAlgoRSA
		}
		if slices.ContainsFunc(trusted, func(key ssh.PublicKey) bool { return key.Type() == keyType }) {
			preferred = append(preferred, algorithm)
		} else {
			others = append(others, algorithm)
		}
	}
	return append(preferred, others...)
}

// checkKey runs during the key exchange, before any credential is sent.
func (s *server) checkKey(address string, remote net.Addr, key ssh.PublicKey) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	certified := false
	if cert, ok := key.(*ssh.Certificate); ok {
		checker := ssh.CertChecker{IsHostAuthority: func(authority ssh.PublicKey, _ string) bool {
			return contains(s.known.Authorities, authority) && !contains(s.known.Revoked, authority)
		}}
		certified = !contains(s.known.Revoked, cert) && checker.CheckHostKey(address, remote, cert) == nil
		key = cert.Key
	}
	switch {
	case len(authorizedKey(key)) > maxKeyLength:
		return Problem(v1alpha1.ReasonHostUnsupported, fmt.Sprintf("the host key of %s is too long to pin; add an Ed25519 host key", s))
	case contains(s.known.Revoked, key):
		return s.keyChanged(key, "which known_hosts in Secret "+s.secret+" revokes; replace the key on the server")
	case certified || contains(s.known.Keys, key):
	case len(s.known.Keys)+len(s.known.Authorities) > 0:
		return s.keyChanged(key, "which does not match known_hosts in Secret "+s.secret+"; verify the key on the server, then update known_hosts")
	case s.pin != nil && !contains([]ssh.PublicKey{s.pin}, key):
		// Only a pin can be replaced by annotation, so only this problem carries the key.
		problem := s.keyChanged(key, "but "+ssh.FingerprintSHA256(s.pin)+" is pinned")
		problem.PresentedKey, problem.Bastion = authorizedKey(key), s.isBastion
		return problem
	}
	s.pin, s.accepted = key, true
	return nil
}

func (s *server) keyChanged(key ssh.PublicKey, detail string) *v1alpha1.HostProblem {
	return Problem(v1alpha1.ReasonHostKeyChanged, fmt.Sprintf("%s presented the host key %s, %s", s, ssh.FingerprintSHA256(key), detail))
}

func (s *server) acceptedKey() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.accepted {
		return ""
	}
	return authorizedKey(s.pin)
}

func authorizedKey(key ssh.PublicKey) string {
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
}

func contains(keys []ssh.PublicKey, key ssh.PublicKey) bool {
	return slices.ContainsFunc(keys, func(k ssh.PublicKey) bool { return bytes.Equal(k.Marshal(), key.Marshal()) })
}
