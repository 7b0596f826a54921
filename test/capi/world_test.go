//go:build e2e

package capi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/capi"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

const workers = "machinedeployment/" + capi.Name + "-workers"

var timeout = "--timeout=" + capi.Timeout.String()

type world struct {
	*testing.T
	c *capi.Cluster
}

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// exec runs a command inside the rig.
func (w world) exec(command ...string) string {
	w.Helper()
	out, err := w.c.Rig.Exec(w.Context(), "", command...)
	noError(w, err)
	return out
}

func (w world) kubectl(args ...string) string {
	w.Helper()
	return w.exec(append([]string{"kubectl", "--namespace=" + w.c.Pool.Namespace}, args...)...)
}

func (w world) patch(object, spec string) {
	w.Helper()
	w.kubectl("patch", object, "--type=merge", `--patch={"spec":`+spec+`}`)
}

func (w world) setPaused(paused bool) {
	w.Helper()
	w.patch("cluster/"+capi.Name, fmt.Sprintf(`{"paused":%t}`, paused))
	w.kubectl("wait", "sshclusters,sshmachines", "--all", fmt.Sprint("--for=condition=Paused=", paused), timeout)
}

func (w world) contains(text string, parts ...string) {
	w.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			w.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

// ready waits for Ready Machines, and compares them with their hosts and with the cluster's Nodes.
func (w world) ready(count int, replaced ...string) []capi.Machine {
	w.Helper()
	machines, err := w.c.WaitReady(w.Context(), count, replaced...)
	noError(w, err)
	nodes, err := w.c.Pool.Kubectl(w.Context(), w.c.Kubeconfig, "", "get", "nodes", `--output=jsonpath={range .items[*]}{.metadata.name}={.spec.providerID} {end}`)
	noError(w, err)
	if len(strings.Fields(nodes)) != count {
		w.Errorf("got Nodes %s, want %d", nodes, count)
	}
	for _, m := range machines {
		host := w.testHost(m)
		id := strings.TrimSpace(w.on(host, "systemd-id128 machine-id --uuid"))
		w.contains(nodes, host.Name()+"=guestcluster://"+id, host.Name()+"="+m.Spec.ProviderID)
	}
	return machines
}

// waitReason returns the Machine whose infrastructure reports a reason.
func (w world) waitReason(reason v1alpha1.Reason) capi.Machine {
	w.Helper()
	has := func(m capi.Machine) bool { return m.Infrastructure().Reason == string(reason) }
	all, err := w.c.Wait(w.Context(), string(reason), func(all []capi.Machine) bool { return slices.ContainsFunc(all, has) })
	noError(w, err)
	return all[slices.IndexFunc(all, has)]
}

func (w world) testHost(m capi.Machine) hosts.Host {
	w.Helper()
	at := slices.IndexFunc(w.c.Pool.Machines, func(h hosts.Host) bool {
		return slices.Contains(m.Status.Addresses, corev1.NodeAddress{Type: corev1.NodeInternalIP, Address: h.IPv4()})
	})
	if at < 0 {
		w.Fatalf("Machine %s has the addresses %v, want that of a host", m.Name, m.Status.Addresses)
	}
	return w.c.Pool.Machines[at]
}

func (w world) on(host hosts.Host, script string) string {
	w.Helper()
	out, err := host.Run(w.Context(), script)
	noError(w, err)
	return out
}

// waitHost waits until a Host is in a phase.
func (w world) waitHost(phase v1alpha1.HostPhase) (found v1alpha1.Host) {
	w.Helper()
	noError(w, rigtest.Wait(w.Context(), "a Host in phase "+string(phase), capi.Timeout, func(ctx context.Context) (_ bool, seen string, _ error) {
		all, err := w.c.Pool.Hosts(ctx)
		for _, found = range all {
			if found.Status.Phase == phase {
				return true, "", nil
			}
			seen += fmt.Sprintf("%s is %s (%s); ", found.Name, found.Status.Phase, rigtest.HostReady(found).Message)
		}
		return false, seen, err
	}))
	return found
}
