package probe

import (
	"bytes"
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/health"
)

const (
	// probesPerRead is how many good probes share one read of the kubeconfig. The next read notices a deleted Secret.
	probesPerRead = 10
	// maxKept bounds the memory for the credentials of one guest.
	maxKept = 16 << 10
)

// kept are the credentials of a guest's last good probe. They stay in the Pool: a Result may be logged.
type kept struct {
	*Credentials
	uid                  types.UID
	endpoint, serverName string
	probes               int
}

// serves reports whether a probe can do without the kubeconfig. A full one decides whether an instance becomes Ready.
func (k kept) serves(t Target) bool {
	sameGuest := k.uid == t.UID && k.endpoint == t.Endpoint && k.serverName == t.ServerName
	usable := k.Credentials != nil && k.probes < probesPerRead
	return sameGuest && usable && !t.Full
}

// probe asks one guest, and returns what to keep for the next time. An error that is no fault of the guest wraps errUnknown.
func (p *Pool) probe(ctx context.Context, t Target, last kept) (next kept, report *health.Report, err error) {
	var missed error
	if last.serves(t) {
		report, missed = t.ask(ctx, last.Credentials, p.options)
		if missed == nil {
			last.probes++
			return last, report, nil
		}
	}
	kubeconfig, err := t.Kubeconfig(ctx)
	if err != nil {
		return kept{}, nil, fmt.Errorf("%w: %w", errUnknown, err)
	}
	credentials, err := ParseNamed(kubeconfig, t.Endpoint, t.ServerName)
	if err != nil {
		return kept{}, nil, err
	}
	if missed != nil && credentials.equal(last.Credentials) {
		return kept{}, nil, missed
	}
	report, err = t.ask(ctx, credentials, p.options)
	if err != nil || credentials.size() > maxKept {
		return kept{}, report, err
	}
	return kept{Credentials: credentials, uid: t.UID, endpoint: t.Endpoint, serverName: t.ServerName, probes: 1}, report, nil
}

func (c *Credentials) equal(other *Credentials) bool {
	sameServer := bytes.Equal(c.CA, other.CA) && c.ServerName == other.ServerName
	sameCertificate := bytes.Equal(c.Cert, other.Cert) && bytes.Equal(c.Key, other.Key)
	return sameServer && sameCertificate && c.Token == other.Token
}

func (c *Credentials) size() int { return len(c.CA) + len(c.Cert) + len(c.Key) + len(c.Token) }
