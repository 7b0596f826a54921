package broker_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// clusterWarns waits for a warning of an SSHCluster that stays Ready.
func (w *capiWorld) clusterWarns(condition string, reason v1alpha1.Reason, texts ...string) {
	w.t.Helper()
	broker.Await(w.t, w.api.Clusters(w.namespace), workload, func(c *infrav1.SSHCluster, _ bool) string {
		return conditionLacks(c.Status.Conditions, condition, reason, texts) +
			conditionLacks(c.Status.Conditions, v1alpha1.ConditionReady, v1alpha1.ReasonProvisioned, nil)
	})
}

func (w *capiWorld) ofControlPlane(name string) {
	w.t.Helper()
	w.patch("SSHMachine", name, "metadata: {labels: {"+clusterapi.ControlPlaneNameLabel+": kcp}}")
}

func TestAFailedControlPlaneCanBeRemovedFromEtcd(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, byAttempt(map[string]broker.Act{"0": {Fail: true, ExitCode: 10}}), hostA)
		w.patch("Cluster", workload, "status: {initialization: {controlPlaneInitialized: true}}")
		w.managers.ControlPlaneElsewhere("first")
		w.machine("cp", cloudConfig)
		w.machineIs("cp", v1alpha1.ReasonRunFailed)
		w.register(hostA, "cloud://late")
		time.Sleep(time.Minute)
		m := w.machineIs("cp", v1alpha1.ReasonRunFailed)
		if m.Spec.ProviderID != "cloud://late" || m.Status.Initialization.Provisioned {
			t.Errorf("providerID is %q, and provisioned %t", m.Spec.ProviderID, m.Status.Initialization.Provisioned)
		}
		w.deleteMachine("cp")
		w.machineGone(m)
		if !w.lab.Machine(hostA).LeftEtcd {
			t.Error("the reset was not told to leave etcd")
		}
	})
}

func TestARolloutGetsItsHostBackFromAWaitingSpare(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, nil, hostA)
		old := w.provisioned("cp-1", hostA)
		w.ofControlPlane("cp-1")
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			*s = broker.HostPool(1, 1)
			s.WarmSpares = 1
		})
		time.Sleep(time.Hour)
		w.deleteMachine("cp-1")
		w.machineGone(old)
		time.Sleep(time.Minute)
		w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonWaitingForHosts, "next machine of control plane kcp")
		w.machine("cp-2", cloudConfig)
		w.ofControlPlane("cp-2")
		next := w.machineIs("cp-2", v1alpha1.ReasonProvisioned)
		if w.lab.Machine(hostA).LeftEtcd {
			t.Error("the reset has left etcd for a Machine that Cluster API knows")
		}
		w.deleteMachine("cp-2")
		w.machineGone(next)
		time.Sleep(4 * time.Minute)
		w.available(1)
	})
}

func TestASurplusControlPlaneSaysHowToRollOutWithoutIt(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, nil, hostA)
		w.patch("Cluster", workload, "status: {controlPlane: {desiredReplicas: 1}}")
		w.provisioned("cp-1", hostA)
		w.machine("cp-2", cloudConfig)
		w.machineIs("cp-2", v1alpha1.ReasonWaitingForHosts, "maxSurge 0, and then delete this Machine")
	})
}

func TestAnEndpointOnTheOnlyControlPlaneAllowsNoOther(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newCAPIWorld(t, nil)
		w.start()
		w.inventory(hostA) // The other host comes later, because the first control plane takes any that is free.
		w.exposedCluster("inventoryRef: {name: " + broker.InventoryName + "}, controlPlaneEndpoint: {host: " + hostA + "}")
		w.connect()
		w.clusterWarns(infrav1.ConditionEndpointIndependent, infrav1.ReasonEndpointOnHost, "is the address of Host")
		w.machine("cp-1", cloudConfig)
		if w.inUse(hostA).Spec.ConsumerRef.Name != "cp-1" {
			t.Fatal("the first control plane is elsewhere")
		}
		w.list(hostA, hostB)
		w.free(hostB)
		time.Sleep(time.Minute)
		w.machine("cp-2", cloudConfig)
		w.machineIs("cp-2", infrav1.ReasonEndpointOnHost, hostA, "virtual IP")
		w.machine("worker", cloudConfig)
		if w.inUse(hostB).Spec.ConsumerRef.Name != "worker" {
			t.Error("the second control plane has a host")
		}
	})
}

// localVolume creates a bound volume in a directory of a Node, and its claim of the same name.
func (w *capiWorld) localVolume(name, directory, node string) {
	w.t.Helper()
	core, ctx := w.server.Kube.CoreV1(), w.t.Context()
	modes := []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}
	size := corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}
	claim, err := core.PersistentVolumeClaims(w.namespace).Create(ctx, &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       corev1.PersistentVolumeClaimSpec{AccessModes: modes, Resources: corev1.VolumeResourceRequirements{Requests: size}},
	}, metav1.CreateOptions{})
	w.must(err)
	onNode := corev1.NodeSelectorRequirement{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{node}}
	volume, err := core.PersistentVolumes().Create(ctx, &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{GenerateName: name},
		Spec: corev1.PersistentVolumeSpec{
			AccessModes: modes, Capacity: size,
			ClaimRef:               &corev1.ObjectReference{Kind: "PersistentVolumeClaim", Namespace: w.namespace, Name: name, UID: claim.UID},
			PersistentVolumeSource: corev1.PersistentVolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: directory + "/" + name}},
			NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{
				NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{onNode}}},
			}},
		},
	}, metav1.CreateOptions{})
	w.must(err)
	w.t.Cleanup(func() { _ = core.PersistentVolumes().Delete(context.Background(), volume.Name, metav1.DeleteOptions{}) })
	volume.Status.Phase = corev1.VolumeBound
	w.wrote(core.PersistentVolumes().UpdateStatus(ctx, volume, metav1.UpdateOptions{}))
}

func TestTheOwnerOfAnEmptiedVolumeIsWarned(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const emptied, kept = "/opt/local-path-provisioner", "/var/openebs"
		w, core := runningCluster(t, nil, hostA), serverOf(t).Kube.CoreV1()
		w.localVolume("lost", emptied, "returning")
		w.localVolume("kept", kept, "returning")
		w.localVolume("elsewhere", emptied, "other")
		w.machine("worker", cloudConfig)
		w.machineIs("worker", infrav1.ReasonWaitingForNode)
		baseline := fmt.Sprintf(`{"state":{%q:{%q:""}}}`, hostjob.AbsentKind, emptied)
		w.wrote(core.ConfigMaps(w.namespace).Patch(t.Context(), w.inUse(hostA).StateName(), types.MergePatchType,
			fmt.Appendf(nil, `{"data":{%q:%q}}`, hostjob.BaselineKey, baseline), metav1.PatchOptions{}))
		time.Sleep(time.Minute)
		node := &corev1.Node{
			ObjectMeta: metav1.ObjectMeta{GenerateName: "node-", Labels: map[string]string{corev1.LabelHostname: "returning"}},
			Status:     corev1.NodeStatus{NodeInfo: corev1.NodeSystemInfo{MachineID: w.lab.Machine(hostA).Info.MachineID}},
		}
		node, err := core.Nodes().Create(t.Context(), node, metav1.CreateOptions{})
		w.must(err)
		t.Cleanup(func() { _ = core.Nodes().Delete(context.Background(), node.Name, metav1.DeleteOptions{}) })
		w.machineIs("worker", v1alpha1.ReasonProvisioned)

		events, err := core.Events(w.namespace).List(t.Context(), metav1.ListOptions{})
		w.must(err)
		if !slices.ContainsFunc(events.Items, func(e corev1.Event) bool { return e.InvolvedObject.Name == "lost" }) {
			t.Error("the claim has no Event")
		}
		claims, err := core.PersistentVolumeClaims(w.namespace).List(t.Context(), metav1.ListOptions{})
		w.must(err)
		for _, claim := range claims.Items {
			warning := claim.Annotations["guestcluster.opdev.io/volume-emptied"]
			if strings.Contains(warning, "is lost") != (claim.Name == "lost") {
				t.Errorf("claim %s has the warning %q", claim.Name, warning)
			}
		}
	})
}
