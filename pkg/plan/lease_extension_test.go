package plan

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestExtensionRefusal(t *testing.T) {
	pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Namespace: "clusters", Name: "crc"}}
	open := pool.DeepCopy()
	open.Spec.AllowedNamespaces = &v1alpha1.NamespaceSelector{}
	for name, tc := range map[string]struct {
		poolNamespace string
		pool          *v1alpha1.ClusterPool
		want          string
	}{
		"the pool's own namespace needs no pool": {"", nil, ""},
		"an allowed namespace":                   {"clusters", open, ""},
		"a removed namespace":                    {"clusters", pool, "no longer allows namespace ci"},
		"a pool that is gone allows nobody":      {"clusters", nil, "no longer exists"},
	} {
		l := newLease(func(l *v1alpha1.ClusterLease) { l.Spec.PoolRef.Namespace = tc.poolNamespace })
		if got := ExtensionRefusal(l, tc.pool, nil); !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}

func TestRefusedLeaseNeverExpiresLater(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		maybe := func() *v1alpha1.Duration {
			if random.IntN(3) == 0 {
				return nil
			}
			return span(time.Duration(10+random.IntN(600)) * time.Minute)
		}
		l := newLease(ttl(5*time.Hour), boundFor(time.Minute), func(l *v1alpha1.ClusterLease) { l.Spec.HoldOnFailure = span(time.Hour) })
		if seed%2 == 0 {
			l.MarkHeld(metav1.NewTime(ago(0)), metav1.NewTime(ago(-time.Hour)), "")
		}
		for range 10 {
			before := l.Status.ExpiresAt
			l.Spec.TTL = maybe()
			l.Spec.HoldOnFailure = span(l.Spec.HoldOnFailure.Duration.Duration + time.Hour)
			l.Generation++
			f := LeaseFacts{Lease: l, Instance: InstanceOurs, ExtensionRefusal: "removed"}
			if random.IntN(4) > 0 {
				f.Policy = &v1alpha1.LeasePolicy{DefaultTTL: maybe(), MaxTTL: maybe(), MaxHold: maybe()}
			}
			p := Lease(f, ago(0))
			if l.MarkExtensionRefusal(f.ExtensionRefusal); l.Held() {
				l.MarkHeld(p.Term.Since, p.Term.Until, p.Term.Limit)
			} else {
				l.MarkTTL(p.TTL)
			}
			if s := l.Status; p.Step != LeaseRetime || s.ExpiresAt == nil || s.ExpiresAt.After(before.Time) || !strings.Contains(s.BoundMessage(), "removed") {
				t.Fatalf("seed %d: %+v moved the expiry from %v to %v: %s", seed, p, before, s.ExpiresAt, s.BoundMessage())
			}
			if again := Lease(f, ago(0)); again.Step != LeaseKeep {
				t.Fatalf("seed %d: the status does not settle: %+v", seed, again)
			}
		}
	}
}

func TestLeasesThatMustNotGoOn(t *testing.T) {
	waits := func(reason v1alpha1.Reason, position int32) leaseChange {
		return func(l *v1alpha1.ClusterLease) { l.MarkWaiting(reason, "why", position, metav1.Time{}) }
	}
	failed := func(l *v1alpha1.ClusterLease) { l.Spec.HoldOnFailure, l.Spec.HolderFailed = span(time.Hour), true }
	noPool, bound := waits(v1alpha1.ReasonPoolNotFound, 0), boundFor(2*time.Hour)
	for name, tc := range map[string]struct {
		facts LeaseFacts
		end   v1alpha1.Reason
	}{
		"a removed namespace gets no hold":      {LeaseFacts{Lease: newLease(bound, failed), Instance: InstanceOurs, ExtensionRefusal: "removed"}, v1alpha1.ReasonHoldRefused},
		"nor an instance that it has reserved":  {LeaseFacts{Lease: newLease(names), Instance: InstanceOurs, ExtensionRefusal: "removed"}, v1alpha1.ReasonNamespaceNotAllowed},
		"and expires despite a raised ttl":      {LeaseFacts{Lease: newLease(ttl(time.Hour), bound, ttl(9*time.Hour)), Instance: InstanceOurs, ExtensionRefusal: "removed"}, v1alpha1.ReasonExpired},
		"a pool may come late":                  {LeaseFacts{Lease: newLease(noPool), WithoutPool: NoPoolLimit - time.Second}, ""},
		"but not too late":                      {LeaseFacts{Lease: newLease(noPool), WithoutPool: NoPoolLimit}, v1alpha1.ReasonAcquireTimeout},
		"unless the lease has its own limit":    {LeaseFacts{Lease: newLease(noPool, acquireTimeout(9*time.Hour)), WithoutPool: NoPoolLimit}, ""},
		"a namespace that is not allowed":       {LeaseFacts{Lease: newLease(waits(v1alpha1.ReasonNamespaceNotAllowed, 0)), WithoutPool: NoPoolLimit}, v1alpha1.ReasonAcquireTimeout},
		"a namespace that is not prepared":      {LeaseFacts{Lease: newLease(waits(v1alpha1.ReasonAccessMissing, 0)), WithoutPool: NoPoolLimit}, v1alpha1.ReasonAcquireTimeout},
		"a queued lease has no default limit":   {LeaseFacts{Lease: newLease(waits(v1alpha1.ReasonAccessMissing, 1)), WithoutPool: NoPoolLimit}, ""},
		"metadata at the limit":                 {LeaseFacts{Lease: newLease(), MetadataSize: maxLeaseMetadata}, ""},
		"metadata beyond it":                    {LeaseFacts{Lease: newLease(), MetadataSize: maxLeaseMetadata + 1}, v1alpha1.ReasonInvalidRequest},
		"a stored lease keeps its place anyway": {LeaseFacts{Lease: newLease(atCapacity), MetadataSize: 250_000}, ""},
	} {
		if got := Lease(tc.facts, ago(0)); got.Reason != tc.end || (got.Step == LeaseEnd) != (tc.end != "") {
			t.Errorf("%s: %+v, want reason %q", name, got, tc.end)
		}
	}
	if got := Lease(LeaseFacts{Lease: newLease(noPool), WithoutPool: time.Minute}, ago(0)); got.LookAgain != NoPoolLimit-time.Minute {
		t.Errorf("a lease without a pool is reconciled again after %s", got.LookAgain)
	}
}
