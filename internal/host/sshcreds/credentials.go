// Package sshcreds parses the Secret that holds a host's SSH credentials.
package sshcreds

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"golang.org/x/crypto/ssh"

	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	userKey       = "sshUser"
	privateKey    = "sshKey"
	sshAuthKey    = "ssh-privatekey"
	passwordKey   = "sshPassword"
	knownHostsKey = "known_hosts"

	maxUserLength = 128
)

// Keys lists the keys of the Secret that Parse reads.
var Keys = []string{userKey, privateKey, sshAuthKey, passwordKey, knownHostsKey}

// Credentials authenticate a user to servers, and servers to the user.
type Credentials struct {
	User string
	// Signer is nil when there is only a password.
	Signer ssh.Signer
	// Password serves both SSH and sudo.
	Password string

	knownHosts []knownHost
}

// Parse validates the data of a Secret. A problem never quotes the data.
func Parse(secretName string, data map[string][]byte) (*Credentials, *v1alpha1.HostProblem) {
	fail := func(reason v1alpha1.Reason, text string) (*Credentials, *v1alpha1.HostProblem) {
		return nil, &v1alpha1.HostProblem{Reason: reason, Message: fmt.Sprintf("Secret %s %s", secretName, text)}
	}
	c := &Credentials{User: trimmed(data[userKey]), Password: strings.TrimRight(text(data[passwordKey]), "\n")}
	key := cmp.Or(trimmed(data[privateKey]), trimmed(data[sshAuthKey]))
	switch {
	case len(data) == 0:
		return fail(v1alpha1.ReasonCredentialsMissing, "is missing or empty; create it with sshUser, and sshKey or sshPassword")
	case c.User == "":
		return fail(v1alpha1.ReasonCredentialsInvalid, "has no sshUser; add the login name")
	case len(c.User) > maxUserLength || strings.ContainsFunc(c.User, unicode.IsControl):
		return fail(v1alpha1.ReasonCredentialsInvalid, "has an sshUser that is not a login name; use one short line")
	case key == "" && c.Password == "":
		return fail(v1alpha1.ReasonCredentialsInvalid, "has no key and no password; add sshKey, ssh-privatekey or sshPassword")
	case strings.ContainsAny(c.Password, "\r\n\x00"):
		return fail(v1alpha1.ReasonCredentialsInvalid, "has a line break or a NUL in sshPassword; use one line of UTF-8")
	}
	var err error
	if key != "" {
		c.Signer, err = ssh.ParsePrivateKey([]byte(key))
	}
	if _, encrypted := errors.AsType[*ssh.PassphraseMissingError](err); encrypted || strings.Contains(key, "BEGIN ENCRYPTED PRIVATE KEY") {
		return fail(v1alpha1.ReasonEncryptedKey, `holds a private key with a passphrase; store a copy without one (ssh-keygen -p -N "" -f COPY)`)
	}
	if err != nil {
		return fail(v1alpha1.ReasonCredentialsInvalid, "holds no valid private key; use OpenSSH or PEM format, not a .pub or .ppk file")
	}
	if c.knownHosts, err = parseKnownHosts(text(data[knownHostsKey])); err != nil {
		return fail(v1alpha1.ReasonCredentialsInvalid, fmt.Sprintf("has an invalid known_hosts: %v; use the output of ssh-keyscan", err))
	}
	return c, nil
}

func text(value []byte) string { return string(savedtext.Normalize(value)) }

func trimmed(value []byte) string { return strings.TrimSpace(text(value)) }
