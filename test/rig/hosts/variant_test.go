package hosts

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/test/rig/confine"
)

func TestVariantNames(t *testing.T) {
	for text, want := range map[string]Variant{
		"": Ordinary, "uutils": Uutils, "firewalld": Firewalld, "two-cards": TwoCards,
		"second-subnet,source-check": SecondSubnet | SourceCheck,
	} {
		if got, err := ParseVariant(text); err != nil || got != want || got.String() != text {
			t.Errorf("%q is %d (%s), want %d: %v", text, got, got, want, err)
		}
	}
	if _, err := ParseVariant("uutils,ufw"); err == nil || !strings.Contains(err.Error(), `"ufw": use uutils, firewalld`) {
		t.Errorf("an unknown name: %v", err)
	}
}

func TestADiskKeepsItsVariant(t *testing.T) {
	lab := &Lab{State: confine.State(t.TempDir())}
	if err := (Host{Lab: lab, Number: 10, Variant: SecondSubnet}).create(); err != nil {
		t.Fatal(err)
	}
	if err := lab.Host(10).create(); err != nil {
		t.Errorf("a host that names no variant: %v", err)
	}
	if h, err := lab.Host(10).AsCreated(); err != nil || h.IPv4() != "10.88.1.10" {
		t.Errorf("the host has address %s: %v", h.IPv4(), err)
	}
	if err := (Host{Lab: lab, Number: 10, Variant: TwoCards}).create(); err == nil || !strings.Contains(err.Error(), "rig hosts wipe 10") {
		t.Errorf("another variant: %v", err)
	}
}
