package scc

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/yaml"
)

// webhookGranting lets each user use restricted-v2 and the given SCC. The namespace ci has the given mode.
func webhookGranting(grants map[string]string, mode string) Webhook {
	client := fake.NewClientset(&corev1.Namespace{Name: "ci", Labels: map[string]string{modeLabel: mode}})
	client.PrependReactor("create", "*", func(action clienttesting.Action) (bool, runtime.Object, error) {
		review := action.(clienttesting.CreateAction).GetObject().(*authorizationv1.SubjectAccessReview)
		usable := []string{"restricted-v2", grants[review.Spec.User]}
		review.Status.Allowed = slices.Contains(usable, review.Spec.ResourceAttributes.Name)
		return true, review, nil
	})
	return Webhook{Client: client}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func encoded(t *testing.T, pod *corev1.Pod) runtime.RawExtension {
	t.Helper()
	raw, err := json.Marshal(pod)
	noError(t, err)
	return runtime.RawExtension{Raw: raw}
}

func TestUpdate(t *testing.T) {
	const (
		launcher  = "kubevirt-controller"
		pipelines = "pipelines-scc"
		label     = "labels: {a: b}"
		note      = "annotations: {a: b}"
	)
	contexts := map[string]string{launcher: "privileged: true", "nonroot": "runAsUser: 65532"}
	for name, row := range map[string]struct{ createdAs, change, user, account, refusal string }{
		"a label":               {createdAs: launcher, change: label, refusal: launcher + ": not usable"},
		"an annotation":         {createdAs: launcher, change: note, refusal: launcher + ": not usable"},
		"a user with the SCC":   {createdAs: launcher, change: label, user: launcher},
		"an account with it":    {createdAs: launcher, change: label, account: launcher},
		"a finalizer":           {createdAs: launcher, change: "finalizers: [a], managedFields: [{manager: a}]"},
		"an owner":              {createdAs: launcher, change: "ownerReferences: [{name: a}]"},
		"OVN's annotation":      {createdAs: launcher, change: "annotations: {k8s.ovn.org/pod-networks: a}"},
		"a restricted step":     {createdAs: "restricted-v2", change: note, account: pipelines},
		"an ordinary step":      {createdAs: pipelines, change: note, account: pipelines},
		"a step with a user":    {createdAs: "nonroot", change: note, user: "nonroot", account: "nonroot-v2"},
		"an SCC with a default": {createdAs: pipelines, change: note, refusal: "would change"},
	} {
		t.Run(name, func(t *testing.T) {
			spec := "serviceAccountName: own, containers: [{securityContext: {" + contexts[row.createdAs] + "}}]"
			old, err := admit(constraints, podOf(t, spec), admissionv1.Create, allow(row.createdAs))
			noError(t, err)
			pod := old.DeepCopy()
			noError(t, yaml.Unmarshal([]byte("{"+row.change+"}"), &pod.ObjectMeta))
			request := &admissionv1.AdmissionRequest{
				Operation: admissionv1.Update, OldObject: encoded(t, old), Object: encoded(t, pod),
			}
			request.UserInfo.Username = "editor"
			grants := map[string]string{"editor": row.user, "system:serviceaccount:ci:own": row.account}
			webhook := webhookGranting(grants, "")

			patch, err := webhook.patch(t.Context(), request)
			if row.refusal == "" {
				noError(t, err)
			} else if err == nil || !strings.Contains(err.Error(), row.refusal) {
				t.Errorf("got %v, want a refusal with %q", err, row.refusal)
			}
			if strings.Contains(string(patch), "/spec") {
				t.Errorf("the patch changes the spec: %s", patch)
			}
		})
	}
}
