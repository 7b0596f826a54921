package formcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"opdev.io/guestcluster/pkg/steps/internal/etcd"
)

type etcdMembers []etcd.Member

// of returns a node's member, or one with ID 0. It matches the address, because a member has no name until it has started.
func (members etcdMembers) of(n *node) etcd.Member {
	for _, m := range members {
		if slices.Contains(m.PeerURLs, fmt.Sprintf("https://%s:2380", n.facts.Prefix.Addr())) {
			return m
		}
	}
	return etcd.Member{}
}

func (members etcdMembers) allVote(nodes []*node) error {
	for _, n := range nodes {
		if m := members.of(n); m.ID == 0 || m.IsLearner {
			return fmt.Errorf("host %s is not a voting member of etcd", n.Name)
		}
	}
	return nil
}

func (n *node) etcd(ctx context.Context, method, request string) (etcd.Reply, error) {
	reply, err := etcd.Host(n.attempt).Call(ctx, method, request)
	if err != nil {
		return reply, fmt.Errorf("etcd on %s: %s: %w", n.Name, method, err)
	}
	return reply, nil
}

// stepDown ensures that all staying nodes vote and that the leaving one does not lead.
// It returns the ID of the leaving member, or 0 if there is none.
func stepDown(ctx context.Context, leaving *node, staying []*node) (uint64, error) {
	successor := staying[0]
	list, err := successor.etcd(ctx, "cluster/member/list", `{"linearizable": true}`)
	if err == nil {
		err = etcdMembers(list.Members).allVote(staying)
	}
	id := etcdMembers(list.Members).of(leaving).ID
	if err != nil || id == 0 {
		return 0, err
	}
	status, err := successor.etcd(ctx, "maintenance/status", "{}")
	switch {
	case err != nil:
	case status.Leader == 0:
		err = errors.New("etcd has no leader")
	case status.Leader == id: // only the leader accepts this call
		_, err = leaving.etcd(ctx, "maintenance/transfer-leadership", fmt.Sprintf(`{"targetID": "%d"}`, etcdMembers(list.Members).of(successor).ID))
	}
	return id, err
}

func (p *provisioner) moveLeadership(leaving *node, staying []*node) phase {
	return p.polled(func(ctx context.Context) error {
		_, err := stepDown(ctx, leaving, staying)
		return err
	})
}

func (p *provisioner) leaveEtcd(leaving *node, staying []*node) phase {
	return p.polled(func(ctx context.Context) error {
		id, err := stepDown(ctx, leaving, staying)
		if err == nil && id != 0 {
			_, err = staying[0].etcd(ctx, "cluster/member/remove", fmt.Sprintf(`{"ID": "%d"}`, id))
		}
		return err
	})
}

func (p *provisioner) polled(try phase) phase {
	return func(ctx context.Context) error { return p.poll(ctx, try) }
}
