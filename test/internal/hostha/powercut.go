package hostha

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// workersServer finds the control plane to which the router sends the worker, by its serving certificate.
func (s *Scenario) workersServer(ctx context.Context) (node, error) {
	host := strings.TrimPrefix(s.cluster.Lease.Status.APIEndpoint, "https://")
	names, err := s.byRole[v1alpha1.HostRoleWorker][0].Run(ctx, "openssl s_client -connect "+host+":443 </dev/null | openssl x509 -noout -ext subjectAltName")
	for _, n := range s.byRole[v1alpha1.HostRoleControlPlane] {
		if strings.Contains(names, "DNS:"+n.name) {
			return n, nil
		}
	}
	return node{}, errors.Join(fmt.Errorf("the endpoint's certificate names no control plane: %s", names), err)
}

func (s *Scenario) cutPower(ctx context.Context) error {
	victim, err := s.workersServer(ctx)
	if err != nil {
		return err
	}
	cut := time.Now()
	if err := victim.Cut(ctx); err != nil {
		return err
	}
	s.logf("power cut: %s, to which the router sends the worker", victim.name)
	err = rigtest.Wait(ctx, "a write with the leased kubeconfig", timeout, func(ctx context.Context) (_ bool, _ string, err error) {
		// Each attempt has a new connection, as with kubectl.
		if s.cluster.Kube, err = s.Pool.Client(s.cluster.Kubeconfig); err == nil {
			_, err = write(ctx, s.cluster.Kube)
		}
		return err == nil, "", err
	})
	if err != nil {
		return err
	}
	s.logf("the leased kubeconfig writes %.1f s after the cut", time.Since(cut).Seconds())
	if err := s.awaitUnready(ctx, victim.name); err != nil {
		return err
	}
	s.Log("the instance reports the control plane as unready")
	if err := rigtest.Wait(ctx, "the loss of node "+victim.name, timeout, func(ctx context.Context) (bool, string, error) {
		time.Sleep(time.Second)
		return s.onlyLost(ctx, victim.name, cut)
	}); err != nil {
		return err
	}
	s.Log("its node is NotReady; the other nodes stayed Ready")
	return nil
}

func (s *Scenario) awaitUnready(ctx context.Context, names ...string) error {
	return rigtest.Wait(ctx, fmt.Sprint("unready control planes ", names), timeout, func(ctx context.Context) (bool, string, error) {
		i, err := s.instance(ctx)
		if err != nil {
			return false, "", err
		}
		return slices.Equal(i.Status.Host.UnreadyControlPlanes, names), fmt.Sprint(i.Status.Host.UnreadyControlPlanes), nil
	})
}

// onlyLost is done when the victim's grace period has ended and all other nodes have renewed their Lease since the cut.
func (s *Scenario) onlyLost(ctx context.Context, victim string, cut time.Time) (done bool, reason string, err error) {
	nodes, err := s.cluster.Kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return false, "", err
	}
	for _, n := range nodes.Items {
		if n.Name == victim {
			done = slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Key == corev1.TaintNodeUnreachable })
			continue
		}
		if !slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
			return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue && c.LastTransitionTime.Time.Before(cut)
		}) {
			return false, "", fmt.Errorf("node %s %w to stay Ready: %v", n.Name, rigtest.ErrFailed, n.Status.Conditions)
		}
		lease, err := s.cluster.Kube.CoordinationV1().Leases(corev1.NamespaceNodeLease).Get(ctx, n.Name, metav1.GetOptions{})
		if err != nil || lease.Spec.RenewTime.Time.Before(cut) {
			return false, "no heartbeat of " + n.Name, err
		}
	}
	return done, "it is not tainted as unreachable", nil
}
