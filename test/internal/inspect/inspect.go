// Package inspect finds what a lease has left on a test host. It judges the
// reset, so it shares nothing with the product's verification: it compares all
// that it can see instead of a list of places, and it looks from outside, with
// the machine's programs and through the host's namespaces.
package inspect

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"opdev.io/guestcluster/test/rig/hosts"
)

// patience lets the SSH session of the reset end.
const patience = 15 * time.Second

// state maps each thing on a host to its description.
type state map[string]string

// count adds a thing that has no name of its own, and so may be there twice.
func (s state) count(thing string) { s[thing] += "+" }

// Inspector compares a host with its state at the beginning.
type Inspector struct {
	host     hosts.Host
	expected state
	sums     map[fileVersion]string
}

// New records the state of a running host.
func New(ctx context.Context, host hosts.Host) (*Inspector, error) {
	in := &Inspector{host: host, sums: map[fileVersion]string{}}
	var err error
	in.expected, err = in.look(ctx)
	return in, err
}

// Accept expects the files whose paths have one of the prefixes to stay as they are now.
func (in *Inspector) Accept(prefixes ...string) error {
	proc, err := in.host.InitProcess()
	if err != nil {
		return err
	}
	for _, prefix := range prefixes {
		maps.DeleteFunc(in.expected, func(thing, _ string) bool { return strings.HasPrefix(thing, "file "+prefix) })
		if err := in.addFiles(in.expected, proc+"/root", prefix); err != nil {
			return err
		}
	}
	return nil
}

// Leftovers lists what is new, changed or missing.
func (in *Inspector) Leftovers(ctx context.Context) ([]string, error) {
	for deadline := time.Now().Add(patience); ; time.Sleep(time.Second) {
		now, err := in.look(ctx)
		if err != nil {
			return nil, err
		}
		if found := compare(in.expected, now); len(found) == 0 || time.Now().After(deadline) {
			return found, nil
		}
	}
}

func (in *Inspector) look(ctx context.Context) (state, error) {
	proc, err := in.host.InitProcess()
	if err != nil {
		return nil, err
	}
	s := state{}
	if err := errors.Join(in.addFiles(s, proc+"/root", "/"), addMounts(s, proc), addProcesses(s, proc), addNetwork(ctx, s, proc)); err != nil {
		return nil, fmt.Errorf("inspect %s: %w", in.host.Name(), err)
	}
	return s, nil
}

func compare(expected, now state) []string {
	var found []string
	for thing, description := range now {
		if old, ok := expected[thing]; !ok {
			found = append(found, "new "+thing)
		} else if old != description {
			found = append(found, fmt.Sprintf("changed %s: %s, was %s", thing, description, old))
		}
	}
	for thing := range expected {
		if _, ok := now[thing]; !ok {
			found = append(found, "missing "+thing)
		}
	}
	slices.Sort(found)
	return found
}
