package etcd

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// flagsScript prints the two flags of the static pod that kubeadm has written, if there is one.
const flagsScript = `grep -soE -e '--initial-(cluster|advertise-peer-urls)=[^ "]+' /etc/kubernetes/manifests/etcd.yaml || true`

// Leave makes one attempt to remove the host's member if it votes. It asks the members that the host has joined,
// because its own does not answer while it starts or cannot catch up. It passes for a host that has joined none.
func (h Host) Leave(ctx context.Context) error {
	flags, err := h(ctx, sshconn.Command{Name: "read etcd's flags", Script: flagsScript})
	if err != nil {
		return err
	}
	own, others := parsePeers(flags)
	var errs []error
	for _, other := range others {
		list, err := h.callAt(ctx, other, "cluster/member/list", "{}")
		at := slices.IndexFunc(list.Members, func(m Member) bool { return slices.Contains(m.PeerURLs, own) && !m.IsLearner })
		if at >= 0 {
			_, err = h.callAt(ctx, other, "cluster/member/remove", fmt.Sprintf(`{"ID": "%d"}`, list.Members[at].ID))
		}
		if err == nil {
			return nil
		}
		errs = append(errs, fmt.Errorf("member %s: %w", other, err))
	}
	return errors.Join(errs...)
}

// parsePeers returns the peer URL of the host's member, and the addresses of the other members.
func parsePeers(flags string) (own string, others []string) {
	values := map[string]string{}
	for flag := range strings.FieldsSeq(flags) {
		name, value, _ := strings.Cut(flag, "=")
		values[name] = value
	}
	own = values["--initial-advertise-peer-urls"]
	for member := range strings.SplitSeq(values["--initial-cluster"], ",") {
		_, peer, _ := strings.Cut(member, "=")
		parsed, err := url.Parse(peer)
		isMember := err == nil && parsed.Hostname() != ""
		if isMember && peer != own {
			others = append(others, parsed.Hostname())
		}
	}
	return own, others
}
