package faults

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// Names of faults. Those with a value are written NAME=VALUE.
const (
	SSHOtherKey    = "ssh-other-key"   // the bundle's key is not authorized
	SudoDenied     = "sudo-denied"     // core may not use sudo
	CSRForeign     = "csr-foreign"     // strangers ask for certificates too
	OperatorsNever = "operators-never" // operator authentication stays degraded
	Certs          = "certs"           // =valid, near or expired: set at the first boot
	Version        = "version"         // =4.20.5: the version that the cluster reports

	OperatorsDownAfterReboot = "operators-down-after-reboot" // from the second boot on, only etcd and the API server run
	IngressExpired           = "ingress-expired"             // the bundle's ingress certificate has expired
	NeedsProxy               = "needs-proxy"                 // operator image-registry is degraded until proxy/cluster is set
	CatalogUnreachable       = "catalog-unreachable"         // the image of a default CatalogSource cannot be pulled
)

var all = []string{SSHOtherKey, SudoDenied, CSRForeign, OperatorsNever, Certs, Version, OperatorsDownAfterReboot, IngressExpired, NeedsProxy, CatalogUnreachable}

// Set is what a guest was told, by name.
type Set map[string]string

// Parse refuses unknown names: a misspelt fault would make a test pass.
func Parse(words []string) (Set, error) {
	set := Set{}
	for _, word := range words {
		name, value, _ := strings.Cut(strings.TrimSpace(word), "=")
		if name == "" {
			continue
		}
		if !slices.Contains(all, name) {
			return nil, fmt.Errorf("fault %q is unknown: choose from %s", name, strings.Join(all, ", "))
		}
		set[name] = value
	}
	return set, nil
}

// Read joins the files that exist; later ones win.
func Read(files ...string) (Set, error) {
	var words []string
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil && !os.IsNotExist(err) {
			return nil, fmt.Errorf("read faults: %w", err)
		}
		for line := range strings.Lines(string(data)) {
			if !strings.HasPrefix(line, "#") {
				words = append(words, strings.FieldsFunc(line, func(r rune) bool { return r == '\n' || r == ',' || r == ' ' })...)
			}
		}
	}
	return Parse(words)
}

// Has tells whether the fault is set.
func (s Set) Has(name string) bool {
	_, ok := s[name]
	return ok
}
