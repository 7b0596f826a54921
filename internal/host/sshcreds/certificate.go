package sshcreds

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// certifiedSigner presents a certificate in place of its key.
type certifiedSigner struct {
	ssh.AlgorithmSigner
	certificate ssh.PublicKey
}

// PublicKey implements ssh.Signer.
func (s certifiedSigner) PublicKey() ssh.PublicKey { return s.certificate }

// addCertificate makes a user certificate the first signer. Its errors continue "an sshCertificate that ...".
// It does not check the principals, because a server can map any of them to the user.
func (c *Credentials) addCertificate(content string, now time.Time) error {
	public := firstPublicKey(content)
	if public == nil {
		return errors.New("is damaged or not an OpenSSH certificate; store the file KEY-cert.pub that ssh-keygen -s writes")
	}
	certificate, ok := public.PublicKey.(*ssh.Certificate)
	switch {
	case !ok:
		return errors.New("is a plain public key; store the file KEY-cert.pub that ssh-keygen -s writes")
	case certificate.CertType != ssh.UserCert:
		return errors.New("is a host certificate; sign the key without the option -h of ssh-keygen")
	case len(c.Signers) == 0:
		return errors.New("lacks its private key; add sshKey")
	}
	signer, ok := c.Signers[0].(ssh.AlgorithmSigner)
	if !ok || !bytes.Equal(certificate.Key.Marshal(), signer.PublicKey().Marshal()) {
		return fmt.Errorf("is for the key %s, but the private key is %s; store a key and its own certificate",
			ssh.FingerprintSHA256(certificate.Key), ssh.FingerprintSHA256(c.Signers[0].PublicKey()))
	}
	if err := checkValidity(certificate, now); err != nil {
		return fmt.Errorf("%w; store one that is valid now, or remove it", err)
	}
	c.certificate, c.Signers = certificate, []ssh.Signer{certifiedSigner{signer, public}, signer}
	return nil
}

func checkValidity(certificate *ssh.Certificate, now time.Time) error {
	const endOfYear9999 = 253402300799
	date := func(seconds uint64) string {
		return time.Unix(int64(min(seconds, endOfYear9999)), 0).UTC().Format(time.RFC3339)
	}
	switch seconds := uint64(max(now.Unix(), 0)); {
	case seconds < certificate.ValidAfter:
		return fmt.Errorf("is not valid before %s", date(certificate.ValidAfter))
	case seconds >= certificate.ValidBefore:
		return fmt.Errorf("expired at %s", date(certificate.ValidBefore))
	}
	return nil
}

// certificateAdvice names the likely cause when a server has rejected the user certificate.
func (c *Credentials) certificateAdvice(now time.Time) string {
	if err := checkValidity(c.certificate, now); err != nil {
		return fmt.Sprintf("has an sshCertificate that %v; store one that is valid now", err)
	}
	if !slices.Contains(c.certificate.ValidPrincipals, c.User) {
		return fmt.Sprintf("has an sshCertificate for %s; sign the key for this user (ssh-keygen -s CA -I ID -n USER), or correct sshUser", principals(c.certificate))
	}
	advice := "check that the server's TrustedUserCAKeys has the authority " + ssh.FingerprintSHA256(c.certificate.SignatureKey)
	if sources, ok := c.certificate.CriticalOptions["source-address"]; ok {
		advice += fmt.Sprintf(", and that the connection comes from its source-address %.100q", sources)
	}
	return "has an sshCertificate for this user; " + advice
}

// ForbidsForwarding reports whether the user certificate is unfit for a bastion.
func (c *Credentials) ForbidsForwarding() bool {
	if c.certificate == nil {
		return false
	}
	_, permitted := c.certificate.Extensions["permit-port-forwarding"]
	return !permitted
}

func principals(certificate *ssh.Certificate) string {
	if len(certificate.ValidPrincipals) == 0 {
		return "no principal"
	}
	return fmt.Sprintf("the principals %q", v1alpha1.Truncate(strings.Join(certificate.ValidPrincipals, ","), 100))
}
