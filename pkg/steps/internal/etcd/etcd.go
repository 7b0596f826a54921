// Package etcd calls the etcd member that kubeadm runs on a host. It uses the member's JSON gateway,
// so hosts need no etcdctl and steps need no route to etcd.
package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// exitNoMember is curl's exit status for a refused connection.
const exitNoMember = 7

const script = `cd /etc/kubernetes/pki/etcd && [[ -e healthcheck-client.key ]] || exit 7
curl --disable --silent --show-error --noproxy '*' --http1.1 --max-time 10 --cacert ca.crt \
  --cert ./healthcheck-client.crt --key healthcheck-client.key --data "$request" "https://127.0.0.1:2379/v3/$method"`

// Reply has the fields that are read from any method's reply.
type Reply struct {
	Header struct {
		MemberID uint64 `json:"member_id,string"`
	} `json:"header"`
	Members   []Member `json:"members"`
	Leader    uint64   `json:"leader,string"`
	IsLearner bool     `json:"isLearner"`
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
func (h Host) Call(ctx context.Context, method, request string) (reply Reply, err error) {
	out, err := h(ctx, sshconn.Command{Name: "call etcd", Script: script, Vars: map[string]string{"method": method, "request": request}})
	if err != nil {
		return reply, err
	}
	err = json.Unmarshal([]byte(out), &reply)
	if err != nil || reply.Message != "" {
		return reply, fmt.Errorf("%.200s", sshconn.Printable(cmp.Or(reply.Message, out)))
	}
	return reply, nil
}

// Leave makes one attempt to remove the host's own member. It passes if stopping that member cannot cost other
// members their quorum: it is removed, does not run, does not vote, or is the only voter.
func (h Host) Leave(ctx context.Context) error {
	status, err := h.Call(ctx, "maintenance/status", "{}")
	exit, failed := errors.AsType[*sshconn.ExitError](err)
	if failed && exit.Code == exitNoMember {
		return nil
	}
	if err != nil || status.IsLearner {
		return err
	}
	list, err := h.Call(ctx, "cluster/member/list", "{}")
	if err != nil {
		return err
	}
	for _, m := range list.Members {
		if m.ID != status.Header.MemberID && !m.IsLearner {
			_, err = h.Call(ctx, "cluster/member/remove", fmt.Sprintf(`{"ID": "%d"}`, status.Header.MemberID))
			return err
		}
	}
	return nil
}
