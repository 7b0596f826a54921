package gather

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
)

// failing has only a status.
type failing struct {
	Status struct {
		Conditions []metav1.Condition `json:"conditions"`
	} `json:"status"`
}

func TestAHostedClusterIsGatheredFromThePoolsNamespace(t *testing.T) {
	b := newBench(t)
	b.step.Type = v1alpha1.TypeHCP
	var object failing
	object.Status.Conditions = []metav1.Condition{{Type: "EtcdAvailable", Message: "no quorum, password=" + canary}}
	b.api.Put("/apis/hypershift.openshift.io/v1beta1/namespaces/clusters/hostedclusters/gc-demo", object)
	data := b.gathered()
	b.holds(data, "hostedcluster.json", "no quorum")
	b.holds(data, "nodepool.json", "not gathered")
	if len(data) != 2 {
		t.Errorf("gathered %q", data)
	}
}

func TestTheReferenceToAPasswordCutsNoStatusShort(t *testing.T) {
	b := newBench(t)
	b.step.Type = v1alpha1.TypeHCP
	b.api.Put("/apis/hypershift.openshift.io/v1beta1/namespaces/clusters/hostedclusters/gc-demo",
		map[string]json.RawMessage{"status": []byte(`{"kubeadminPassword":{"name":"a"},"payloadArch":"AMD64"}`)})
	b.holds(b.gathered(), "hostedcluster.json", `{"payloadArch":"AMD64"}`)
}

// A test on the rig runs the commands in real node pods.
func TestNodePodsAreGatheredWithoutTheirSecretFiles(t *testing.T) {
	b := newBench(t)
	b.step.Type = v1alpha1.TypePod
	job, _ := json.Marshal(podjob.Job{Pods: []string{"gc-demo-node-0", "gc-demo-node-1"}, Files: []podjob.File{{}, {Secret: true}}})
	for key, value := range map[string][]byte{podjob.Key: job, podjob.FileKey(1): []byte(canary)} {
		err := os.WriteFile(filepath.Join(b.step.IdentityDir, key), value, 0o600)
		if err != nil {
			t.Fatal(err)
		}
	}
	b.api.Put("/api/v1/namespaces/clusters/pods/gc-demo-node-1", &corev1.Pod{Status: corev1.PodStatus{Message: "no node fits"}})
	b.api.Before(func(w http.ResponseWriter, r *http.Request) bool {
		isLog := strings.HasSuffix(r.URL.Path, "node-0/log")
		if isLog {
			fmt.Fprintln(w, "systemd cannot parse", canary)
		}
		return isLog
	})
	data := b.gathered()
	b.holds(data, "events.txt", "Pulled")
	b.holds(data, "control-plane-console.txt", "systemd cannot parse [redacted]")
	b.holds(data, "control-plane-journal.txt", "not gathered")
	b.holds(data, "worker-1-pod.json", "no node fits")
}

func TestAnUnknownTypeIsRefused(t *testing.T) {
	b := newBench(t)
	b.step.Type = v1alpha1.TypeHost
	err := b.step.Run(t.Context())
	if step.ExitCode(err) != step.ExitUser {
		t.Errorf("got %v", err)
	}
}
