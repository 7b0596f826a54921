package probe

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/health"
)

// Target is what to probe.
type Target struct {
	// UID identifies the instance and, if it has a VM, the current start of that VM. Results for another UID are
	// ignored, so that a recreated instance or a restarted VM is not judged by earlier probes.
	UID types.UID
	// Endpoint is the assigned https URL.
	Endpoint string
	// ServerName is the tls-server-name that the kubeconfig may have.
	ServerName string
	// Full also makes a namespace in the guest and waits for its ServiceAccount.
	Full bool
	// Rebooted adds readiness, the Node, its Lease and OpenShift's essential operators to a probe.
	Rebooted bool
	// Inspect also reads the health of the guest's parts.
	Inspect bool
	// Kubeconfig is read by the worker, unless it has kept the credentials.
	Kubeconfig func(context.Context) ([]byte, error)
}

// Result is the outcome of the newest probe.
type Result struct {
	// UID of what was probed.
	UID types.UID
	// At is when the probe ended.
	At time.Time
	// Full: the namespace check was part of it.
	Full bool
	// Err says why the guest did not answer as it should; nil is success.
	Err error
	// Health is set if the guest answered and the Target asked for it.
	Health *health.Report
	// Misses counts failed probes in a row.
	Misses int
	// Guests is how many have a result.
	Guests int

	renewals health.Renewals
}

// Prober probes in the background and remembers the newest result by key.
type Prober interface {
	// Request queues a probe unless one of that key is waiting or running.
	Request(key types.NamespacedName, target Target)
	// Result returns the newest result for this UID, or an empty one.
	Result(key types.NamespacedName, uid types.UID) (Result, bool)
	// Forget drops what is known of a key, and the results of probes requested so far.
	Forget(key types.NamespacedName)
}

// errUnknown means that the probe says nothing about the guest.
var errUnknown = health.ErrNotProbed

func (t Target) ask(ctx context.Context, credentials *Credentials, o Options) (*health.Report, error) {
	guest, err := newGuest(credentials, t.Endpoint, o.Dial, o.Clock)
	if err != nil {
		return nil, err
	}
	defer guest.close()
	err = t.check(ctx, guest)
	if err != nil || !t.Inspect {
		return nil, err
	}
	return health.Inspect(ctx, guest.list)
}

func (t Target) check(ctx context.Context, guest *guest) error {
	if err := guest.version(ctx); err != nil {
		return err
	}
	if t.Rebooted {
		if err := guest.recovered(ctx); err != nil {
			return err
		}
	}
	if !t.Full {
		return nil
	}
	return guest.controllers(ctx)
}
