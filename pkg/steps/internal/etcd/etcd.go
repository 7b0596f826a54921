// Package etcd calls the etcd member that kubeadm runs on a host. It uses the member's JSON gateway,
// so hosts need no etcdctl and steps need no route to etcd.
package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// script finds the keys through the static pod, because kubeadm's certificatesDir moves them.
const script = `keys=$(sed -n 's/^ *- --key-file=\(.*\)\/server\.key$/\1/p' /etc/kubernetes/manifests/etcd.yaml 2>/dev/null) || true
cd "${keys:-/etc/kubernetes/pki/etcd}"
curl --disable --silent --show-error --noproxy '*' --http1.1 --max-time 10 --globoff --cacert ca.crt \
  --cert ./healthcheck-client.crt --key healthcheck-client.key --data "$request" "https://$address/v3/$method"`

// Reply has the fields that are read from any method's reply.
type Reply struct {
	Members []Member `json:"members"`
	Leader  uint64   `json:"leader,string"`
	// Message is set in an error.
	Message string `json:"message"`
}

// Member is one member of the cluster.
type Member struct {
	ID        uint64   `json:"ID,string"`
	PeerURLs  []string `json:"peerURLs"`
	IsLearner bool     `json:"isLearner"`
}

// Host runs a command on a host.
type Host func(context.Context, sshconn.Command) (string, error)

// Call sends a request in JSON to a method of the host's member, such as cluster/member/list.
func (h Host) Call(ctx context.Context, method, request string) (Reply, error) {
	return h.callAt(ctx, "127.0.0.1", method, request)
}

func (h Host) callAt(ctx context.Context, member, method, request string) (reply Reply, err error) {
	vars := map[string]string{"address": net.JoinHostPort(member, "2379"), "method": method, "request": request}
	out, err := h(ctx, sshconn.Command{Name: "call etcd", Script: script, Vars: vars})
	if err != nil {
		return reply, err
	}
	out, _ = sshconn.CutMerged(out)
	err = json.Unmarshal([]byte(out), &reply)
	if err != nil || reply.Message != "" {
		return reply, fmt.Errorf("%.200s", sshconn.Printable(cmp.Or(reply.Message, out)))
	}
	return reply, nil
}
