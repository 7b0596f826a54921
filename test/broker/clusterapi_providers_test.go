package broker_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestClusterAPIRefusesOtherDistributions(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const k0s = "#cloud-config\nruncmd: [/usr/local/bin/k0s install worker --token-file /etc/k0s.token]\n"
		w := runningCluster(t, nil, hostA)
		before := w.free(hostA)
		for name, version := range map[string]string{"plain": "v1.36.3", "suffix": "v1.36.3+k0s.0"} {
			w.machine(name, k0s, "version: "+version)
			w.machineIs(name, infrav1.ReasonUnsupportedBootstrapData, "installs k0s", "only kubeadm")
		}
		w.machine("unknown", "#cloud-config\nruncmd: [/opt/join.sh]\n", "bootstrap: {configRef: {kind: FutureConfig}}")
		w.machineIs("unknown", infrav1.ReasonUnsupportedBootstrapData, "FutureConfig")
		w.patch("Cluster", workload, "spec: {controlPlaneRef: {kind: K0smotronControlPlane}}")
		w.machineIs("unknown", infrav1.ReasonUnsupportedBootstrapData, "K0smotronControlPlane") // the cache has the change
		w.machine("kubeadm", cloudConfig)
		w.machineIs("kubeadm", infrav1.ReasonUnsupportedBootstrapData, "K0smotronControlPlane", "cannot join k0s")
		if w.free(hostA).Generation != before.Generation {
			t.Error("the host was reserved")
		}
	})
}

// The test acts as a provider of hosted control planes. By the contract its endpoint reaches the Cluster; Kamaji writes it to the SSHCluster.
func TestClusterAPIControlPlaneSuppliesTheEndpoint(t *testing.T) {
	t.Parallel()
	for _, receiver := range []string{"Cluster", "SSHCluster"} {
		runInMemory(t, receiver, func(t *testing.T) {
			w := newCAPIWorld(t, nil)
			w.sshCluster()
			w.cluster()
			w.patch("Cluster", workload, "spec: {topology: {version: v1.36.3}}")
			w.start()
			w.inventory(hostA)
			w.unpublished(v1alpha1.ReasonEndpointPending, "ClusterClass")
			w.patch("Cluster", workload, "spec: {controlPlaneRef: {kind: KamajiControlPlane}}")
			w.childrenAre(w.unpublished(v1alpha1.ReasonEndpointPending, "KamajiControlPlane to supply"), "")

			w.patch(receiver, workload, "spec: {controlPlaneEndpoint: {host: hosted.apps.test, port: 8443}}")
			w.published(v1alpha1.ExposureExternal, "hosted.apps.test", 8443)
			w.connect()
			w.patch("Cluster", workload, "status: {initialization: {controlPlaneInitialized: true}}")
			w.machine("worker", cloudConfig)
			w.machineIs("worker", infrav1.ReasonWaitingForNode)
			w.register(hostA, "")
			w.machineIs("worker", v1alpha1.ReasonProvisioned)
			w.childrenAre(w.clusterIs(v1alpha1.ReasonProvisioned), "")
		})
	}
}

func TestClusterAPIOwnEndpointForControlPlanes(t *testing.T) {
	t.Parallel()
	for kind, fields := range map[string]string{"KubeadmControlPlane": "", "OtherControlPlane": ""} {
		runInMemory(t, kind, func(t *testing.T) {
			w := newCAPIWorld(t, nil)
			w.exposedCluster(fields)
			w.patch("Cluster", workload, "spec: {topology: {version: v1.36.3}, controlPlaneRef: {kind: "+kind+"}}")
			w.start()
			if got := w.clusterIs(v1alpha1.ReasonProvisioned).Status.Exposure; got != v1alpha1.ExposureRoute {
				t.Errorf("got %s, want a Route", got)
			}
		})
	}
}

// capacityIs reads the template's status as the cluster autoscaler does.
func (w *capiWorld) capacityIs(want string) {
	w.t.Helper()
	w.eventually("the capacity "+want, func(ctx context.Context) string {
		template, err := w.objects("SSHMachineTemplate").Get(ctx, "workers", metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		capacity, _, capacityErr := unstructured.NestedStringMap(template.Object, "status", "capacity")
		info, _, infoErr := unstructured.NestedStringMap(template.Object, "status", "nodeInfo")
		w.must(errors.Join(capacityErr, infoErr))
		return cmp.Diff(want, fmt.Sprint(capacity, " ", info))
	})
}

func TestClusterAPITemplateCapacity(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const (
			none  = "map[] map[]"
			large = "map[cpu:16 ephemeral-storage:100Gi memory:64Gi] map[architecture:arm64 operatingSystem:linux]"
		)
		w := runningCluster(t, nil, hostA)
		w.lab.Change(hostB, func(m *broker.Machine) {
			m.Info.CPUs, m.Info.MemoryMiB, m.Info.Architecture = 16, 64<<10, "arm64"
			m.Info.NodeFS = &v1alpha1.HostFileSystem{CapacityMiB: 100 << 10, AvailableMiB: 90 << 10}
		})
		w.list(hostA, hostB)
		w.create(infrav1.SchemeGroupVersion, "SSHMachineTemplate", "workers", "spec: {template: {spec: {hostSelector: {matchLabels: {size: large}}}}}")
		cluster, err := w.objects("Cluster").Get(t.Context(), workload, metav1.GetOptions{})
		w.must(err)
		w.patch("SSHMachineTemplate", "workers", fmt.Sprintf("metadata: {ownerReferences: [{apiVersion: %s, kind: Cluster, name: %s, uid: %q}]}", cluster.GetAPIVersion(), workload, cluster.GetUID()))
		w.edit(func(s *v1alpha1.HostInventorySpec) {
			s.Hosts[1].Labels = map[string]v1alpha1.LabelValue{"size": "large"}
		})
		w.capacityIs(large)

		w.patch("SSHCluster", workload, "spec: {inventoryRef: {name: absent}}")
		w.capacityIs(none)
		w.patch("SSHMachineTemplate", "workers", "spec: {template: {spec: {inventoryRef: {name: "+broker.InventoryName+"}}}}")
		w.capacityIs(large)
		w.patch("SSHMachineTemplate", "workers", "spec: {template: {spec: {hostSelector: null}}}")
		w.capacityIs("map[cpu:4 memory:8Gi] map[operatingSystem:linux]")
	})
}

func TestClusterAPIDeletionNamesMissingCredentials(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, nil, hostA)
		m := w.provisioned("worker", hostA)
		const secret = broker.CredentialsName
		w.must(w.server.Kube.CoreV1().Secrets(w.namespace).Delete(t.Context(), secret, metav1.DeleteOptions{}))
		w.deleteMachine("worker")
		w.machineIs("worker", v1alpha1.ReasonHostResetting, "Secret "+secret+" is missing", "create it")
		w.credentials(secret)
		w.machineGone(m)
	})
}
