// Package kubeconfig validates the kubeconfigs of guests, pools and leases, which are not trusted.
// No client that uses a valid one runs a command, reads a file or connects to another server.
// Errors name the cause and hold no credential.
package kubeconfig

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/base/yamllimit"
)

// MaxBytes limits the text of a kubeconfig.
const MaxBytes = 1 << 20

// A YAML value takes hundreds of bytes while it is parsed, however short it is.
const (
	maxSeparators = 20_000
	smallFile     = 32 << 10
)

// decoding lets one file that is not small be parsed at a time.
var decoding sync.Mutex

// errSyntax replaces the parser's errors, which quote the text.
var errSyntax = errors.New("the kubeconfig cannot be parsed")

// File is a kubeconfig whose clusters, users and contexts have all been checked.
type File struct{ config *api.Config }

// Parse checks everything but where the servers are. It is for callers that take only the credentials.
func Parse(raw []byte) (*File, error) {
	config, err := load(raw)
	if err != nil {
		return nil, err
	}
	if err := checkEach(config.Clusters, checkCluster); err != nil {
		return nil, err
	}
	if err := checkEach(config.AuthInfos, checkUser); err != nil {
		return nil, fmt.Errorf("%w; embed a token or a client certificate", err)
	}
	maps.DeleteFunc(config.Contexts, func(name string, c *api.Context) bool {
		return name != config.CurrentContext && c != nil && !defined(config, c)
	})
	if err := checkEach(config.Contexts, func(c *api.Context) error { return checkContext(config, c) }); err != nil {
		return nil, err
	}
	if config.Contexts[config.CurrentContext] == nil {
		return nil, errors.New("the kubeconfig has no current context")
	}
	f := &File{config}
	if user := f.User(); user == nil || user.Token == "" && len(user.ClientCertificateData) == 0 {
		return nil, errors.New("the kubeconfig has neither a token nor a client certificate")
	}
	return f, nil
}

// Cluster returns the cluster of the current context.
func (f *File) Cluster() *api.Cluster { return f.config.Clusters[f.current().Cluster] }

// User returns the user of the current context.
func (f *File) User() *api.AuthInfo { return f.config.AuthInfos[f.current().AuthInfo] }

// Namespace returns the namespace of the current context.
func (f *File) Namespace() string { return f.current().Namespace }

// RESTConfig returns the client configuration of the current context.
func (f *File) RESTConfig() *rest.Config {
	cluster, user := f.Cluster(), f.User()
	return &rest.Config{Host: cluster.Server, BearerToken: user.Token, TLSClientConfig: rest.TLSClientConfig{
		ServerName: cluster.TLSServerName, CAData: cluster.CertificateAuthorityData,
		CertData: user.ClientCertificateData, KeyData: user.ClientKeyData,
	}}
}

func (f *File) current() *api.Context { return f.config.Contexts[f.config.CurrentContext] }

// Bytes encodes what was checked. It omits comments, unknown fields, repeated keys and
// further documents, which another client could interpret.
func (f *File) Bytes() ([]byte, error) {
	raw, err := clientcmd.Write(*f.config)
	if err != nil {
		return nil, errors.New("the kubeconfig cannot be encoded")
	}
	return raw, nil
}

func load(raw []byte) (*api.Config, error) {
	switch {
	case len(raw) == 0:
		// With an empty kubeconfig, kubectl in a pod would act on the pod's own cluster.
		return nil, errors.New("the kubeconfig is empty")
	case len(raw) > MaxBytes:
		return nil, fmt.Errorf("the kubeconfig has %d bytes, at most %d are allowed", len(raw), MaxBytes)
	}
	separators := 0
	for _, separator := range []string{",", ":", "?", "[", "{", "- ", "-\t", "\n", "\r"} {
		separators += bytes.Count(raw, []byte(separator))
	}
	if separators > maxSeparators {
		return nil, fmt.Errorf("the kubeconfig has %d lines and separators, at most %d are allowed", separators, maxSeparators)
	}
	if len(raw) > smallFile || separators > smallFile/32 || bytes.Contains(raw, []byte("*")) {
		decoding.Lock()
		defer decoding.Unlock()
	}
	err := yamllimit.Check(raw)
	if err != nil {
		return nil, fmt.Errorf("in the kubeconfig, %w", err)
	}
	config, err := clientcmd.Load(raw)
	if err != nil {
		return nil, errSyntax
	}
	return config, nil
}

func checkEach[T any](entries map[string]*T, check func(*T) error) error {
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		if entries[name] == nil { // possible with apiVersion __internal
			return errSyntax
		}
		if err := checkText("a name", name); err != nil {
			return err
		}
		if err := check(entries[name]); err != nil {
			return err
		}
	}
	return nil
}

// checkText is for the fields that kubectl and shell prompts print.
func checkText(what, text string) error {
	if strings.ContainsFunc(text, printable.IsControl) || strings.Contains(text, "\n") {
		return fmt.Errorf("the kubeconfig has a control character in %s", what)
	}
	return nil
}

func checkCluster(c *api.Cluster) error {
	const advice = "; use a direct https address, with certificate-authority-data or a public CA"
	switch {
	case c.InsecureSkipTLSVerify:
		return errors.New("the kubeconfig has insecure-skip-tls-verify" + advice)
	case c.ProxyURL != "":
		return errors.New("the kubeconfig has a proxy-url" + advice)
	case c.CertificateAuthority != "":
		return errors.New("the kubeconfig names a file: certificate-authority" + advice)
	}
	if _, err := location(c.Server); err != nil {
		return err
	}
	return checkText("a server", c.Server)
}

func checkUser(u *api.AuthInfo) error {
	switch {
	case u.Exec != nil:
		return errors.New("the kubeconfig runs a command: exec")
	case u.AuthProvider != nil:
		return errors.New("the kubeconfig has an auth-provider")
	case u.ClientCertificate != "" || u.ClientKey != "" || u.TokenFile != "":
		return errors.New("the kubeconfig names a file: client-certificate, client-key or tokenFile")
	case u.Impersonate != "" || u.ImpersonateUID != "" || len(u.ImpersonateGroups) > 0 || len(u.ImpersonateUserExtra) > 0:
		return errors.New("the kubeconfig impersonates another user")
	case u.Username != "" || u.Password != "":
		return errors.New("the kubeconfig has a user name and password")
	}
	return nil
}

// defined is false for a context with a name that would select the lessee's own cluster or credentials after a merge.
func defined(config *api.Config, c *api.Context) bool {
	return config.Clusters[c.Cluster] != nil && (c.AuthInfo == "" || config.AuthInfos[c.AuthInfo] != nil)
}

func checkContext(config *api.Config, c *api.Context) error {
	if !defined(config, c) {
		return errors.New("the kubeconfig has a context whose cluster or user it does not define")
	}
	return checkText("a namespace", c.Namespace)
}
