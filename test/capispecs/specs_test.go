//go:build e2e

package capispecs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/test/compat"
	"opdev.io/guestcluster/test/internal/capi"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

// The versions of the upgrade are pinned in hack/conda-kubernetes.sh.
const upgradeFrom, upgradeTo = "1.33.4", "1.34.3"

type spec struct {
	// name is that of a container in suite/suite_test.go.
	name string
	// hosts is the number of the spec's Machines. No host is free, so a replacement must wait for a reset.
	hosts int
	// patches is a file in testdata with patches of the shipped cluster template.
	patches string
	// healthCheck adds the shipped MachineHealthCheck to the template.
	healthCheck bool
	// versions must be served besides the rig's own.
	versions []string
}

func TestUpstreamSpecs(t *testing.T) {
	rig, err := rigtest.Connect()
	noError(t, err)
	suite := filepath.Join(t.TempDir(), "suite")
	_, err = compat.Output("suite", "go", "test", "-c", "-o", suite)
	noError(t, err)
	t.Cleanup(func() { noError(t, capi.Uninstall(t.Context(), rig)) })
	noError(t, capi.Install(t.Context(), rig))
	for _, s := range []spec{
		{name: "QuickStart", hosts: 2},
		{name: "ClusterUpgrade", hosts: 4, patches: "upgrade.yaml", versions: []string{upgradeFrom, upgradeTo}},
		{name: "MachineDeploymentScale", hosts: 4},
		{name: "MachineDeploymentRemediation", hosts: 2, patches: "remediation.yaml", healthCheck: true},
		{name: "KCPAndMachineDeploymentRollout", hosts: 2, patches: "taints.yaml"},
		{name: "ClusterDeletion", hosts: 2},
	} {
		t.Run(s.name, func(t *testing.T) { s.run(t, rig, suite) })
	}
}

func (s spec) run(t *testing.T, rig *rigtest.Rig, suite string) {
	for _, version := range s.versions {
		folder, err := compat.Output(rig.Root, "hack/conda-kubernetes.sh", version)
		noError(t, err)
		_, err = compat.Output(rig.Root, rig.Program(), "guests", strings.TrimSpace(folder))
		noError(t, err)
	}
	// The spec chooses a namespace, which the suite puts in the place of this name.
	pool, err := rig.HAHostPool("SPEC_NAMESPACE", 80)
	noError(t, err)
	pool.Machines, pool.Inventory.Spec.Hosts = pool.Machines[:s.hosts], pool.Inventory.Spec.Hosts[:s.hosts]
	pool.Inventory.Spec.Reset = nil // A reboot would hide what the reset leaves.
	noError(t, hosts.Each(t.Context(), pool.Machines, hosts.Host.Wipe))
	t.Cleanup(func() { removeHosts(t, rig, pool) })
	noError(t, hosts.Each(t.Context(), pool.Machines, hosts.Host.Up))

	artifacts := pool.Lab.State.Path("capispecs", s.name)
	noError(t, os.RemoveAll(artifacts))
	command := append([]string{
		"exec", "--", "env", "KUBERNETES_VERSION=" + hosts.KubernetesVersion,
		"KUBERNETES_VERSION_UPGRADE_FROM=v" + upgradeFrom, "KUBERNETES_VERSION_UPGRADE_TO=v" + upgradeTo,
		"REGISTRY_MIRROR=https://" + strings.Replace(hosts.ImageRepository, "/", "/v2/", 1),
	}, capi.Variables(pool)...)
	run := exec.CommandContext(t.Context(), rig.Program(), append(command, suite,
		"-inputs="+s.writeInputs(t, rig, pool), "-artifacts="+artifacts,
		fmt.Sprintf("-ginkgo.focus= %s ", s.name), "-ginkgo.fail-on-empty", "-ginkgo.v", "-ginkgo.no-color")...)
	run.Stdout, run.Stderr = t.Output(), t.Output()
	err = run.Run()
	if err != nil {
		t.Fatalf("%v; the spec has dumped its objects to %s", err, artifacts)
	}
}

// removeHosts waits until the spec's namespace has taken the inventory with it, and wipes the hosts.
func removeHosts(t *testing.T, rig *rigtest.Rig, pool *rigtest.HostPool) {
	ctx := context.WithoutCancel(t.Context())
	// A spec that has failed can leave claimed hosts.
	_, confirmErr := rig.Exec(ctx, "", "kubectl", "annotate", "namespaces", "--selector="+specLabel, "--overwrite",
		"guestcluster.opdev.io/confirm-deletion=true")
	_, err := rig.Exec(ctx, "", "kubectl", "delete", "namespaces", "--selector="+specLabel, "--timeout=10m")
	noError(t, errors.Join(confirmErr, err, hosts.Each(ctx, pool.Machines, hosts.Host.Wipe)))
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
