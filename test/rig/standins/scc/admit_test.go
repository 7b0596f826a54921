package scc

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func podOf(t *testing.T, spec string) *corev1.Pod {
	t.Helper()
	pod := &corev1.Pod{}
	if err := yaml.UnmarshalStrict([]byte("{metadata: {namespace: ci}, spec: {"+spec+"}}"), pod); err != nil {
		t.Fatal(err)
	}
	return pod
}

// allow is what a pod created by Tekton may use, and one more SCC.
func allow(more string) func(string) (bool, error) {
	return func(name string) (bool, error) {
		return slices.Contains([]string{"restricted-v2", "nonroot", more}, name), nil
	}
}

func TestAdmit(t *testing.T) {
	const (
		pipelines = "pipelines-scc"
		seccomp   = "seccompProfile: {type: RuntimeDefault}"
		build     = "capabilities: {add: [SETFCAP]}"
	)
	for name, row := range map[string]struct{ granted, pod, step, scc, refusal string }{
		"an ordinary step":             {granted: pipelines, scc: pipelines},
		"another ServiceAccount":       {scc: "restricted-v2"},
		"a step with a profile":        {granted: pipelines, step: seccomp, scc: "restricted-v2"},
		"a build":                      {granted: pipelines, step: build, scc: pipelines},
		"a fixed user":                 {step: "runAsUser: 65532", scc: "nonroot"},
		"a setup step with a user":     {granted: "nonroot-v2", step: "runAsUser: 65532, " + seccomp, scc: "nonroot-v2"},
		"an administrator's pod":       {granted: "privileged", step: "privileged: true", scc: "privileged"},
		"a build with Tekton's flag":   {granted: pipelines, step: build, pod: "initContainers: [{securityContext: {" + seccomp + "}}]", refusal: "SETFCAP"},
		"a fixed user with a profile":  {granted: pipelines, pod: "securityContext: {runAsUser: 65532, " + seccomp + "}", refusal: "runAsUser 65532"},
		"a fixed group with a profile": {step: seccomp, pod: "securityContext: {fsGroup: 107}", refusal: "fsGroup"},
		"root":                         {step: "runAsUser: 0", refusal: "root is not"},
		"privileged":                   {granted: pipelines, step: "privileged: true", refusal: "privileged is not"},
		"escalation":                   {step: "allowPrivilegeEscalation: true, " + seccomp, refusal: "escalation"},
		"a host path":                  {granted: pipelines, pod: "volumes: [{name: v, hostPath: {path: /v}}]", refusal: "volume v"},
		"the host's network":           {granted: pipelines, pod: "hostNetwork: true", refusal: "host namespaces"},
		"a host port":                  {pod: "initContainers: [{ports: [{hostPort: 80}]}]", refusal: "host ports"},
	} {
		t.Run(name, func(t *testing.T) {
			spec := "containers: [{securityContext: {" + row.step + "}}], " + row.pod
			pod, err := admit(constraints, podOf(t, spec), admissionv1.Create, allow(row.granted))
			if err == nil && pod.Annotations[Annotation] != row.scc {
				t.Errorf("admitted by %s, want %+v", pod.Annotations[Annotation], row)
			}
			if err != nil && (row.refusal == "" || !strings.Contains(err.Error(), row.refusal)) {
				t.Errorf("%v, want %+v", err, row)
			}
		})
	}
}

func TestRestrictedCompletesInitContainers(t *testing.T) {
	got, err := admit(constraints, podOf(t, "initContainers: [{name: prepare}]"), admissionv1.Create, allow(""))
	if err != nil {
		t.Fatal(err)
	}
	want := podOf(t, fmt.Sprintf(`securityContext: {fsGroup: %d, seccompProfile: {type: RuntimeDefault}}, initContainers: [{name: prepare,
  securityContext: {runAsUser: %[1]d, runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]`, firstID("ci")))
	if diff := cmp.Diff(want.Spec, got.Spec); diff != "" {
		t.Error(diff)
	}
}
