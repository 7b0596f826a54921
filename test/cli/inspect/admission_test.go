//go:build integration

package inspect

import (
	"testing"

	"opdev.io/guestcluster/internal/cli/check"
)

func (f *fixture) limitRange(namespace, items string) {
	f.Helper()
	f.apply("apiVersion: v1, kind: LimitRange, metadata: {name: company, namespace: "+namespace+"}, spec: {limits: ["+items+"]}", "")
}

// becomes waits for a check, because the API server admits by its caches.
func (f *fixture) becomes(flags, name string, status check.Status, patterns ...string) {
	f.Helper()
	var result check.Result
	f.eventually(name+" to "+string(status), func() bool {
		result = f.result(flags, name)
		return result.Status == status
	})
	f.match(result.Message, patterns...)
}

func TestCheckFindsPolicies(t *testing.T) {
	const pool = "type: pod, template: {pod: {image: example.org/node}"
	f := newFixture(t)
	f.run(0, "init --pools $NS --type pod")
	f.pool("p", pool+"}", "")
	f.limitRange("$NS", `{type: Pod, min: {cpu: 200m}}, {type: Container, max: {memory: 1Gi}, default: {cpu: 300m}, maxLimitRequestRatio: {cpu: "10"}}`)
	f.becomes("-n $NS", "LimitRanges for type pod", check.Fail, "memory 2Gi", "maximum is 1Gi for each Container in LimitRange company")
	f.becomes("-n $NS --type crc", "LimitRanges for type crc", check.Fail, "LimitRange company")

	f.limitRange("$NS", `{type: Pod, min: {cpu: 200m}}, {type: Container, max: {memory: 32Gi}, default: {cpu: 300m, memory: 200Mi}, maxLimitRequestRatio: {cpu: "10"}}`)
	for _, name := range []string{"LimitRanges for type pod", "Node pod", "Step pod of type pod"} {
		f.becomes("-n $NS", name, check.Pass)
	}
	f.apply("apiVersion: v1, kind: LimitRange, metadata: {name: claims, namespace: $NS}, spec: {limits: [{type: PersistentVolumeClaim, max: {storage: 80Gi}}]}", "")
	f.becomes("-n $NS --type crc", "LimitRanges for disks", check.Warn, "the maximum is 80Gi")
	f.becomes("-n $NS --type crc", "LimitRanges for CDI", check.Warn, "podResourceRequirements")
	f.becomes("-n $NS --type crc", "Dry run of pods", check.Note, "^not tried for type crc: the pods of KubeVirt")

	f.apply(`apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: $NS}, spec: {
 matchConstraints: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS}}, resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]},
 validations: [{expression: "'team' in object.metadata.labels", message: each pod needs a team},
  {expression: has(object.metadata.ownerReferences), message: each pod needs an owner}]}`, "")
	f.apply("apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: $NS}, spec: {policyName: $NS, validationActions: [Deny]}", "")
	f.becomes("-n $NS", "Node pod", check.Fail, "template.labels", "each pod needs a team")
	f.becomes("-n $NS", "Step pod of type pod", check.Fail, "each pod needs a team")
	f.becomes("-n $NS --type hcp", "Step pod of type hcp", check.Warn, "each pod needs a team")
	f.pool("p", pool+", labels: {team: a}}", "")
	f.becomes("-n $NS", "Node pod", check.Pass)
	f.becomes("-n $NS", "Step pod of type pod", check.Pass)

	f.becomes("-n $NS"+f.user("view", "$NS"), "Dry run of pods", check.Note, "you cannot create pods here")
	f.match(f.shell("kubectl get pods -n $NS", ""), "No resources found")
}

func TestCheckFindsAQuotaWithoutDefaults(t *testing.T) {
	f, _ := initialized(t)
	for _, namespace := range []string{"$NS", "$CI"} {
		f.apply("apiVersion: v1, kind: ResourceQuota, metadata: {name: q, namespace: "+namespace+"}, spec: {hard: {limits.cpu: '2'}}", "hard: {limits.cpu: '2'}, used: {limits.cpu: '0'}")
	}
	f.becomes("-n $NS", "Tekton's init containers", check.Warn, "LimitRange with defaults", "limits.cpu")
	f.becomes("-n $CI", "Pod of Task acquire-cluster", check.Warn, "LimitRange with defaults", "limits.cpu")
	f.run(0, "init --ci $CI")
	f.becomes("-n $CI", "Pod of Task acquire-cluster", check.Pass)
	f.pool("pods", "type: pod, template: {pod: {image: example.org/node, workers: 1}}", "")
	f.becomes("-n $NS", "Quota for pods", check.Warn, "one cluster needs 4 of limits.cpu, and ResourceQuota q allows 2")
}

func TestInitFitsTheTasks(t *testing.T) {
	f, _ := initialized(t)
	f.limitRange("$CI", `{type: Container, min: {cpu: 100m}, default: {cpu: 300m}, maxLimitRequestRatio: {cpu: "10"}}`)
	f.becomes("-n $CI", "Pod of Task acquire-cluster", check.Pass)
	f.limitRange("$CI", "{type: Container, min: {cpu: 100m, memory: 64Mi}}")
	f.repair("-n $CI", "Pod of Task acquire-cluster", check.Fail)
	f.match(f.shell("kubectl get task -n $CI acquire-cluster -o jsonpath={.spec.steps[0].computeResources}", ""), `"requests":{"memory":"64Mi"}`, "not cpu")
	f.run(0, "init --ci $CI", "not configured")
}
