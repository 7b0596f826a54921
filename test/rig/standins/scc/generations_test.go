package scc

import (
	"encoding/json"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	admissionv1 "k8s.io/api/admission/v1"
)

func TestBothGenerationsOfPipelinesSCC(t *testing.T) {
	const (
		seccomp = "seccompProfile: {type: RuntimeDefault}"
		build   = "runAsUser: 0, capabilities: {add: [SETFCAP]}"
		// Tekton gives its init containers this context if set-security-context is on.
		secured = "runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, " + seccomp
	)
	for name, row := range map[string]struct {
		label, prepare, step, scc string
		// restricted says that the init container ends up with the profile that Pod Security restricted requires.
		restricted bool
	}{
		"the older leaves a profile to restricted-v2": {step: seccomp, scc: "restricted-v2", restricted: true},
		"the older refuses a build with the setting":  {prepare: secured, step: build},
		"the newer completes no init container":       {label: anySeccomp, step: seccomp, scc: "pipelines-scc"},
		"the newer admits a build with the setting": {
			label: anySeccomp, prepare: secured, step: build, scc: "pipelines-scc", restricted: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			grants := map[string]string{"system:serviceaccount:ci:pipeline": "pipelines-scc"}
			webhook := webhookGranting(grants, row.label)
			pod := podOf(t, "serviceAccountName: pipeline, initContainers: [{securityContext: {"+row.prepare+"}}], "+
				"containers: [{securityContext: {"+row.step+"}}]")
			request := &admissionv1.AdmissionRequest{Operation: admissionv1.Create, Object: encoded(t, pod)}

			raw, err := webhook.patch(t.Context(), request)
			if row.scc == "" {
				if err == nil || !strings.Contains(err.Error(), "seccomp profile is not allowed") {
					t.Errorf("got %v, want a refusal of the profile", err)
				}
				return
			}
			noError(t, err)
			patch, err := jsonpatch.DecodePatch(raw)
			noError(t, err)
			raw, err = patch.Apply(request.Object.Raw)
			noError(t, err)
			noError(t, json.Unmarshal(raw, pod))

			restricted := pod.Spec.SecurityContext.SeccompProfile != nil ||
				pod.Spec.InitContainers[0].SecurityContext.SeccompProfile != nil
			if pod.Annotations[Annotation] != row.scc || restricted != row.restricted {
				t.Errorf("got %s, want %+v", raw, row)
			}
		})
	}
}
