package hosts

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Variant is a set of differences from an ordinary host. Combine them with |.
type Variant uint8

// Ordinary is a host without differences.
const Ordinary Variant = 0

const (
	// Uutils has the Rust coreutils first in the PATH, as Ubuntu 26.04 has.
	Uutils Variant = 1 << iota
	// Firewalld runs firewalld 2, with only SSH open.
	Firewalld
	// TwoCards has its default route on a second card, nat0, which reaches no other host.
	TwoCards
	// SecondSubnet is behind a router that knows no pod routes.
	SecondSubnet
	// SourceCheck cannot exchange packets that have pod addresses with other hosts, like a cloud's VM.
	SourceCheck
	// VM has a kernel of its own under QEMU, with cgroup v2, swap, modules, AppArmor, firewalld and systemd-networkd.
	VM
)

// variantNames is in the order of the bits.
var variantNames = []string{"uutils", "firewalld", "two-cards", "second-subnet", "source-check", "vm"}

// Variants maps the numbers of hosts to their variants.
type Variants map[int]Variant

// ParseVariant reads names that are separated by commas.
func ParseVariant(text string) (Variant, error) {
	variant := Ordinary
	for name := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		bit := slices.Index(variantNames, name)
		if bit < 0 {
			return Ordinary, fmt.Errorf("unknown variant %q: use %s", name, strings.Join(variantNames, ", "))
		}
		variant |= 1 << bit
	}
	return variant, nil
}

// String returns what ParseVariant reads.
func (v Variant) String() string {
	var names []string
	for bit, name := range variantNames {
		if v.Has(1 << bit) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ",")
}

// Has reports whether v includes all of other.
func (v Variant) Has(other Variant) bool { return v&other == other }

func (h Host) variantFile() string { return filepath.Join(h.Dir(), "variant") }

// AsCreated returns the host with the variant of its disk. A host without a disk stays as it is.
func (h Host) AsCreated() (Host, error) {
	if _, err := os.Stat(h.Dir()); errors.Is(err, fs.ErrNotExist) {
		return h, nil
	}
	text, err := os.ReadFile(h.variantFile())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return h, err
	}
	h.Variant, err = ParseVariant(string(text))
	return h, err
}

// create prepares the disk of a new host. It refuses to change the variant of an existing one.
func (h Host) create() error {
	created, err := h.AsCreated()
	if err != nil || h.Variant == Ordinary {
		return err
	}
	if created.Variant != h.Variant {
		return fmt.Errorf("%s exists with another variant than %s: run rig hosts wipe %d", h.Name(), h.Variant, h.Number)
	}
	if _, err := os.Stat(h.variantFile()); err == nil {
		return nil
	}
	return errors.Join(os.MkdirAll(h.Dir(), 0o755), os.WriteFile(h.variantFile(), []byte(h.Variant.String()), 0o644))
}
