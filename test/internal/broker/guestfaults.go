package broker

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// GuestFault is a way in which a simulated guest is broken.
type GuestFault string

const (
	// Unreachable guests answer every request with 503, as a router does without a backend.
	Unreachable GuestFault = "unreachable"
	// Degraded guests answer, but their Node is not Ready. This needs Guests.HaveNode.
	Degraded GuestFault = "degraded"
)

type guestFault struct {
	span
	kind   GuestFault
	prefix string
}

// Break gives a fault to the guests whose host has a prefix, until the returned function is called.
func (g *Guests) Break(prefix string, kind GuestFault) (repair func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	fault := &guestFault{span{begin: time.Now()}, kind, prefix}
	g.faults = append(g.faults, fault)
	return func() { g.repair(func(f *guestFault) bool { return f == fault }) }
}

// Silence makes the guests whose host has a prefix unreachable, or ends that.
func (g *Guests) Silence(prefix string, silent bool) {
	if silent {
		g.Break(prefix, Unreachable)
		return
	}
	g.repair(func(f *guestFault) bool { return f.prefix == prefix && f.kind == Unreachable })
}

func (g *Guests) repair(matches func(*guestFault) bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, f := range g.faults {
		if f.end.IsZero() && matches(f) {
			f.end = time.Now()
		}
	}
}

// Has reports whether the guest at a host has a fault now.
func (g *Guests) Has(host string, kind GuestFault) bool {
	return slices.ContainsFunc(g.history(host, kind), func(s span) bool { return s.end.IsZero() })
}

// history says when the guest at a host had a fault.
func (g *Guests) history(host string, kind GuestFault) (found timeline) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, f := range g.faults {
		if f.kind == kind && strings.HasPrefix(host, f.prefix) {
			found = append(found, f.span)
		}
	}
	return found
}

func (g *Guests) listNode(w http.ResponseWriter, host string) {
	ready := "True"
	if g.Has(host, Degraded) {
		ready = "False"
	}
	fmt.Fprintf(w, `{"items": [{"metadata": {"name": "worker"},
		"status": {"conditions": [{"type": "Ready", "status": %q}]}}]}`, ready)
}
