//go:build integration && !e2e

package bootstrap

import (
	"strings"
	"testing"
)

// OpenShift's API server admits no RoleBinding until a CRD among the manifests exists. Until then its hook
// rbac/bootstrap-roles fails /readyz, and after 30 seconds it ends the server. Here an admission policy
// simulates OpenShift's plugin, and a ConfigMap takes the place of the CRD. The hook is the real one.
func TestServerThatNeedsAManifestBecomesReady(t *testing.T) {
	const admission = "admissionregistration.k8s.io/v1"
	c := newCluster(t)
	output(t, c.kubectl("delete", "rolebinding", "-n=kube-system", "system::leader-locking-kube-scheduler"))
	create := c.kubectl("create", "-f", "-")
	create.Stdin = strings.NewReader(object(admission, "ValidatingAdmissionPolicy", "", "bindings", `spec:
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    resourceRules: [{apiGroups: ['*'], apiVersions: ['*'], operations: [CREATE], resources: [rolebindings]}]
  validations: [{expression: 'true'}]`) + object(admission, "ValidatingAdmissionPolicyBinding", "", "bindings", `spec:
  policyName: bindings
  paramRef: {namespace: kube-system, name: needed, parameterNotFoundAction: Deny}
  validationActions: [Deny]`))
	output(t, create)

	var log strings.Builder
	cmd := c.start(c.assets(files{"needed.yaml": object("v1", "ConfigMap", "kube-system", "needed", "")}), "--strict")
	cmd.Stderr = &log
	// This returns an error if the API server ends before it is ready.
	must(t, c.WhileStopped(t.Context(), func(string) error { return cmd.Start() }))
	if err := cmd.Wait(); err != nil {
		t.Errorf("%v:\n%s", err, &log)
	}
}
