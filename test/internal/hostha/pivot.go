package hostha

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func (s *Scenario) instance(ctx context.Context) (*v1alpha1.ClusterInstance, error) {
	return s.Rig.Guest.GuestclusterV1alpha1().ClusterInstances(s.Pool.Namespace).Get(ctx, s.Pool.Pool.Name+"-0", metav1.GetOptions{})
}

func (s *Scenario) pivot(ctx context.Context) error {
	began := time.Now()
	lease, err := s.Pool.CreateLease(ctx, "host-ha")
	if err != nil {
		return err
	}
	if err := s.awaitAllocation(ctx); err != nil {
		return err
	}
	var w writer
	var background sync.WaitGroup
	provisioning, stop := context.WithCancel(ctx)
	background.Go(func() { s.logStages(provisioning) })
	background.Go(func() { s.writeThroughEndpoint(provisioning, &w) })
	s.cluster, err = s.Pool.WaitBound(ctx, lease)
	stop()
	background.Wait()
	if err != nil {
		return err
	}
	i, err := s.instance(ctx)
	if err != nil {
		return err
	}
	times := i.Status.Host
	if times.StartTime == nil || times.TemporaryControlPlaneTime == nil || times.PermanentControlPlaneTime == nil {
		return fmt.Errorf("the instance lacks a time: %+v", times)
	}
	s.logf("lease: Bound; temporary control plane after %s, permanent one after %s",
		times.TemporaryControlPlaneTime.Sub(times.StartTime.Time), times.PermanentControlPlaneTime.Sub(times.StartTime.Time))
	if len(w.created) == 0 || !w.first.Before(times.PermanentControlPlaneTime.Time) {
		return errors.New("no write was acknowledged before the permanent control plane was available")
	}
	s.Writes, err = w.verify(ctx, s.cluster.Kube)
	s.logf("writer: %d writes failed; first acknowledgement %.0f s and end of the longest gap %.0f s after the lease's creation",
		s.Writes.Failed, w.first.Sub(began).Seconds(), s.Writes.GapEnd.Sub(began).Seconds())
	s.Log(s.Writes.String())
	return err
}

func (s *Scenario) logStages(ctx context.Context) {
	var last v1alpha1.HostStage
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		if i, err := s.instance(ctx); err == nil && i.Status.Host != nil && i.Status.Host.Stage != last {
			last = i.Status.Host.Stage
			s.logf("stage: %s", last)
		}
	}, time.Second)
}

// writeThroughEndpoint takes its credentials from the bootstrap host, because no lease has them yet.
func (s *Scenario) writeThroughEndpoint(ctx context.Context, w *writer) {
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		text, readErr := s.byRole[v1alpha1.HostRoleBootstrap][0].Run(ctx, "cat /etc/kubernetes/admin.conf")
		i, err := s.instance(ctx)
		if readErr != nil || err != nil || !strings.Contains(text, "server: "+i.Status.APIEndpoint) {
			return
		}
		if kube, err := s.Pool.Client([]byte(text)); err == nil {
			s.bootstrapKubeconfig = []byte(text)
			w.run(ctx, kube)
		}
	}, time.Second)
}

// clientKey matches a part of a kubeconfig's key that lies past the PEM header.
var clientKey = regexp.MustCompile(`client-key-data: \S{120}(\S{60})`)

func (s *Scenario) inspectBootstrapHost(ctx context.Context) error {
	bootstrap, controlPlane := s.byRole[v1alpha1.HostRoleBootstrap][0], s.byRole[v1alpha1.HostRoleControlPlane][0]
	if _, err := s.Rig.Exec(ctx, "", "kubectl", "wait", "-n", s.Pool.Namespace, "chost/"+bootstrap.name, "--for=jsonpath={.status.phase}=Available"); err != nil {
		return err
	}
	if _, err := s.cluster.Kube.CoreV1().Nodes().Get(ctx, bootstrap.name, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		return errors.Join(fmt.Errorf("node %s may still exist", bootstrap.name), err)
	}
	keys, err := controlPlane.Run(ctx, "sed -sn 3p /etc/kubernetes/pki/{ca,sa,front-proxy-ca,etcd/ca}.key")
	if err != nil {
		return err
	}
	keys += string(clientKey.FindSubmatch(s.bootstrapKubeconfig)[1])
	// The search must find the keys where they are, or an empty result means nothing.
	if found, err := search(ctx, controlPlane, keys, "/etc"); err != nil || found == "" {
		return errors.Join(errors.New("the search finds no key on a control plane"), err)
	}
	if found, err := search(ctx, bootstrap, keys, "/etc /home /opt /root /run /srv /tmp /usr/local /var /dev/shm"); err != nil || found != "" {
		return errors.Join(fmt.Errorf("keys on the bootstrap host: %s", found), err)
	}
	s.logf("bootstrap host %s: Available while the cluster is leased; no Node, and no file with a key of the cluster", bootstrap.name)
	return nil
}

// search lists the files that hold one of the lines.
func search(ctx context.Context, n node, lines, folders string) (string, error) {
	grep := n.Command(ctx, "bash", "-c", "grep -rlsFf - "+folders+"; [ $? -le 2 ]")
	grep.Stdin = strings.NewReader(lines)
	out, err := grep.Output()
	return string(out), err
}
