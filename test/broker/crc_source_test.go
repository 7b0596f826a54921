package broker_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

// disk creates the instance's DataVolume, as its run does.
func (w crcWorld) disk(i *v1alpha1.ClusterInstance) {
	w.t.Helper()
	volume := &unstructured.Unstructured{}
	w.succeeds(volume.UnmarshalJSON([]byte(`{"apiVersion": "cdi.kubevirt.io/v1beta1", "kind": "DataVolume", "spec": {"source": {"blank": {}}}}`)))
	volume.SetName(i.DerivedName())
	volume.SetLabels(i.ChildMeta("").Labels)
	volume.SetOwnerReferences(i.ChildMeta("").OwnerReferences)
	_, err := w.server.Dynamic.Resource(broker.DataVolumeGVR).Namespace(w.namespace).Create(w.t.Context(), volume, metav1.CreateOptions{})
	w.succeeds(err)
}

// diskPhase sets the phase of the DataVolume. A percentage may follow it after a space.
func (w crcWorld) diskPhase(i *v1alpha1.ClusterInstance, phase string) {
	w.t.Helper()
	phase, progress, found := strings.Cut(phase, " ")
	if !found {
		progress = "N/A"
	}
	ready := map[bool]string{true: "True", false: "False"}[phase == "Succeeded"]
	patch := fmt.Appendf(nil, `{"status": {"phase": %q, "progress": %q, "conditions": [{"type": "Ready", "status": %q, "lastTransitionTime": %q}]}}`,
		phase, progress, ready, time.Now().UTC().Format(time.RFC3339))
	_, err := w.server.Dynamic.Resource(broker.DataVolumeGVR).Namespace(w.namespace).Patch(w.t.Context(), i.DerivedName(), types.MergePatchType, patch, metav1.PatchOptions{}, "status")
	w.succeeds(err)
}

// CDI finds the source of a clone by its name, and only when the VM has a node.
func TestAGoldenVolumeIsReplacedDuringTheRun(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		phase string
		// unwatched: the controller is down until the run has succeeded.
		unwatched bool
		want      v1alpha1.Reason
	}{
		"before the clone":                  {"PendingPopulation", false, v1alpha1.ReasonBundleChanged},
		"before the clone, which is missed": {"WaitForFirstConsumer", true, v1alpha1.ReasonBundleChanged},
		"after the clone":                   {"Succeeded", false, v1alpha1.ReasonInstanceReady},
	} {
		runInMemory(t, name, func(t *testing.T) {
			g := newBundle(t)
			g.ready()
			w := newCRCWorld(t, func(string, string) broker.Act { return broker.Act{Delay: time.Minute} })
			set := w.start()
			w.instance(g.template())
			i := w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonRunQueued)
			w.disk(i)
			w.diskPhase(i, row.phase)
			if row.unwatched {
				set.Stop()
			}
			time.Sleep(5 * time.Second)
			core := w.server.Kube.CoreV1()
			w.succeeds(core.PersistentVolumeClaims(guestcluster.BundleNamespace).Delete(t.Context(), g.bundle.Name, metav1.DeleteOptions{}))
			w.succeeds(core.Secrets(guestcluster.BundleNamespace).Delete(t.Context(), v1alpha1.BootKeySecretName(g.bundle.Name), metav1.DeleteOptions{}))
			time.Sleep(time.Second)
			g.prepare()
			if row.unwatched {
				w.diskPhase(i, "Succeeded")
				time.Sleep(2 * time.Minute)
				w.start()
			}
			t.Cleanup(w.giveBack)
			w.instanceCondition(alone, v1alpha1.ConditionReady, row.want)
		})
	}
}

// A finalizer keeps the golden volume while a pod copies it, or while a csi-clone is pending. A snapshot does not keep it.
func TestAGoldenVolumeIsDeletedDuringAClone(t *testing.T) {
	t.Parallel()
	const fails, goesOn = v1alpha1.ReasonBundleChanged, v1alpha1.ReasonInstanceReady
	for name, row := range map[string]struct {
		phase string
		kept  bool
		want  v1alpha1.Reason
	}{
		"a csi-clone":                   {"CSICloneInProgress", true, fails},
		"a csi-clone for its consumer":  {"PrepClaimInProgress", true, fails},
		"a snapshot":                    {"SnapshotForSmartCloneInProgress", false, fails},
		"the restore of a snapshot":     {"CloneFromSnapshotSourceInProgress", false, fails},
		"the resize after a restore":    {"PrepClaimInProgress", false, fails},
		"a clone that has not started":  {"PendingPopulation", true, fails},
		"a running copy":                {"CloneInProgress 0.00%", true, goesOn},
		"a copy whose pod cannot start": {"CloneInProgress", true, fails},
		"a copy that has no pod yet":    {"CloneInProgress", false, fails},
		"a complete disk that is moved": {"RebindInProgress", false, goesOn},
		"a complete disk":               {"Succeeded", false, goesOn},
		"the same, beside other clones": {"Succeeded", true, goesOn},
	} {
		runInMemory(t, name, func(t *testing.T) {
			g := newBundle(t)
			g.ready()
			w := runningCRC(t, always(broker.Act{Delay: 3 * time.Minute}))
			w.instance(g.template())
			i := w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonRunQueued)
			w.disk(i)
			w.diskPhase(i, row.phase)
			volumes := w.server.Kube.CoreV1().PersistentVolumeClaims(guestcluster.BundleNamespace)
			if row.kept {
				finalizer := []byte(`{"metadata": {"finalizers": ["provisioner.storage.kubernetes.io/cloning-protection"]}}`)
				_, err := volumes.Patch(t.Context(), g.bundle.Name, types.MergePatchType, finalizer, metav1.PatchOptions{})
				w.succeeds(err)
			}
			w.succeeds(volumes.Delete(t.Context(), g.bundle.Name, metav1.DeleteOptions{}))
			time.Sleep(2 * time.Minute)
			if row.want == fails && w.hasDisk(i) {
				t.Error("the DataVolume still exists, so the storage keeps the golden volume")
			}
			w.instanceCondition(alone, v1alpha1.ConditionReady, row.want)
		})
	}
}

func TestKeepFailedKeepsNoCloneOfADeletedGoldenVolume(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		phase string
		// failsFirst makes the run fail before the volume is deleted.
		failsFirst, kept bool
	}{
		"a pending clone":            {"CSICloneInProgress", false, false},
		"a kept, pending clone":      {"CSICloneInProgress", true, false},
		"a kept guest with its disk": {"Succeeded", true, true},
	} {
		runInMemory(t, name, func(t *testing.T) {
			g := newBundle(t)
			g.ready()
			w := runningCRC(t, always(broker.Act{Hang: !row.failsFirst, Delay: 10 * time.Second, Fail: row.failsFirst, ExitCode: 11}))
			w.pool(func(s *v1alpha1.ClusterPoolSpec) {
				crcPool(1)(s)
				s.Template, s.Provisioning.KeepFailed = g.template(), duration(time.Hour)
			})
			i := w.instanceCondition(firstInstance, v1alpha1.ConditionReady, v1alpha1.ReasonRunQueued)
			w.disk(i)
			w.diskPhase(i, row.phase)
			if row.failsFirst {
				w.instanceCondition(firstInstance, v1alpha1.ConditionKept, v1alpha1.ReasonKeepFailed)
			}
			volumes := w.server.Kube.CoreV1().PersistentVolumeClaims(guestcluster.BundleNamespace)
			w.succeeds(volumes.Delete(t.Context(), g.bundle.Name, metav1.DeleteOptions{}))
			time.Sleep(3 * time.Minute)
			if w.hasDisk(i) != row.kept {
				t.Errorf("the DataVolume exists: %t, want %t", !row.kept, row.kept)
			}
			if row.failsFirst && !row.kept {
				w.eventSaying(firstInstance, v1alpha1.ReasonBundleChanged, "no longer kept")
			}
		})
	}
}

func (w crcWorld) hasDisk(i *v1alpha1.ClusterInstance) bool {
	volumes := w.server.Dynamic.Resource(broker.DataVolumeGVR).Namespace(w.namespace)
	_, err := volumes.Get(w.t.Context(), i.DerivedName(), metav1.GetOptions{})
	return !apierrors.IsNotFound(err)
}

// runningCRCWithShippedParams adds the optional params, which the stand-in for provision-crc lacks like a user's older copy.
func runningCRCWithShippedParams(t *testing.T) crcWorld {
	t.Helper()
	w := newCRCWorld(t, nil)
	text, err := os.ReadFile(filepath.Join(server.Root(), "pipelines", "provision-crc.yaml"))
	w.succeeds(err)
	var shipped pipelinev1.Pipeline
	w.succeeds(yaml.Unmarshal(text, &shipped))
	pipelines := w.server.Tekton.TektonV1().Pipelines(guestcluster.SystemNamespace)
	pipeline, err := pipelines.Get(t.Context(), shipped.Name, metav1.GetOptions{})
	w.succeeds(err)
	pipeline.Spec.Params = shipped.Spec.Params
	_, err = pipelines.Update(t.Context(), pipeline, metav1.UpdateOptions{})
	w.succeeds(err)
	w.start()
	t.Cleanup(w.giveBack)
	return w
}

func TestAnImportGetsTheCAAndTheLogin(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRCWithShippedParams(t)
		template, ca := byHand(), w.corporateCA()
		template.ReleaseImage, template.TrustedCARef = "docker://quay.io/team/crc:4.22.7", &v1alpha1.LocalReference{Name: ca.Name}
		w.instance(template)
		i := w.ready(alone)
		name := i.DerivedName() + "-import"
		w.wantParams(i, map[string]string{"source-ca": name, "source-login": name})
		trusted, err := w.server.Kube.CoreV1().ConfigMaps(w.namespace).Get(t.Context(), name, metav1.GetOptions{})
		w.succeeds(err)
		if problem := unlessContains(trusted.Data["tls.crt"], "BEGIN CERTIFICATE"); problem != "" {
			t.Error(problem)
		}
		login, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), name, metav1.GetOptions{})
		w.succeeds(err)
		if diff := cmp.Diff(map[string][]byte{"accessKeyId": []byte("user"), "secretKey": []byte("hunter2")}, login.Data); diff != "" {
			t.Error(diff)
		}
		w.succeeds(w.instances.Delete(t.Context(), alone, metav1.DeleteOptions{}))
		w.destroyed(i)
	})
}

func TestTheSchedulingTimeoutReachesTheRun(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRCWithShippedParams(t)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			crcPool(1)(s)
			s.Provisioning.SchedulingTimeout = duration(20 * time.Minute)
		})
		w.wantParams(w.ready("pool-0"), map[string]string{"scheduling-timeout": "20m0s"})
	})
}
