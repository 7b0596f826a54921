package broker_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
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

func (w crcWorld) diskPhase(i *v1alpha1.ClusterInstance, phase string) {
	w.t.Helper()
	ready := map[bool]string{true: "True", false: "False"}[phase == "Succeeded"]
	patch := fmt.Appendf(nil, `{"status": {"phase": %q, "conditions": [{"type": "Ready", "status": %q, "lastTransitionTime": %q}]}}`,
		phase, ready, time.Now().UTC().Format(time.RFC3339))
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
