//go:build integration

package broker_test

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// gatePolicy denies the writes of one user, in any namespace and of any kind, that match the
// annotation deny of a namespace and are not listed in its annotation allow.
const gatePolicy = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: %[1]s}
spec:
  paramKind: {apiVersion: v1, kind: Namespace}
  matchConstraints:
    resourceRules: [{apiGroups: ["*"], apiVersions: ["*"], operations: [CREATE, UPDATE, DELETE], resources: ["*"]}]
  matchConditions:
  - {name: user, expression: "request.userInfo.username == '%[1]s' && request.resource.resource != 'events'"}
  variables:
  - name: write
    expression: >-
      '<' + request.operation + ' ' + request.resource.resource + (
      request.operation != 'UPDATE' ? request.name.find('-[a-z]+$') :
      has(object.metadata.deletionTimestamp) ? ' terminating' :
      object.?spec == oldObject.?spec ? ' metadata' : ' spec') + '>'
  validations:
  - expression: >-
      !request.dryRun && (!variables.write.matches(params.metadata.annotations.deny) ||
      params.metadata.annotations.allow.contains(variables.write))
    messageExpression: variables.write
    reason: %[2]s
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: %[1]s}
spec: {policyName: %[1]s, validationActions: [Deny], paramRef: {name: %[1]s, parameterNotFoundAction: Allow}}`

var deniedWrite = regexp.MustCompile(`<[A-Z]+ [a-z -]+>`)

// gatedWorld is a world whose controllers are subject to gatePolicy.
type gatedWorld struct {
	*world
	allowed []string
}

// gated starts the controllers once the policy denies the writes that match a pattern.
func gated(w *world, reason metav1.StatusReason, pattern string) *gatedWorld {
	g := &gatedWorld{world: w}
	g.set("allow", "")
	g.set("deny", pattern)
	applyManifests(w.t, fmt.Sprintf(gatePolicy, w.namespace, reason))
	config, err := w.server.ConfigFor(w.namespace, "system:masters")
	if err != nil {
		w.t.Fatal(err)
	}
	w.config = config
	w.awaitDryRunError("<CREATE secrets>")
	w.start()
	return g
}

// awaitDryRunError waits until the API server has loaded an admission rule for Secrets.
func (w *world) awaitDryRunError(text string) {
	secrets := kubernetes.NewForConfigOrDie(w.config).CoreV1().Secrets(w.namespace)
	w.eventually("the admission rule to apply", func(ctx context.Context) string {
		_, err := secrets.Create(ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "probe"}}, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		return unlessContains(fmt.Sprint(err), text)
	})
}

func (g *gatedWorld) set(annotation, value string) {
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, annotation, value)
	if _, err := g.server.Kube.CoreV1().Namespaces().Patch(g.t.Context(), g.namespace, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
		g.t.Fatal(err)
	}
}

func (g *gatedWorld) open() { g.set("deny", "nothing") }

// allowUntilBound allows a write only after a lease has reported it, so a silent denial times out.
func (g *gatedWorld) allowUntilBound(name string) {
	for write := g.nextDenial(name); write != ""; write = g.nextDenial(name) {
		g.allowed = append(g.allowed, write)
		g.set("allow", strings.Join(g.allowed, ""))
	}
}

// nextDenial returns no write once the named lease is bound.
func (g *gatedWorld) nextDenial(name string) (write string) {
	g.eventually(fmt.Sprint("a denial after ", g.allowed), func(ctx context.Context) string {
		list, err := g.leases.List(context.WithoutCancel(ctx), metav1.ListOptions{})
		if err != nil {
			return err.Error()
		}
		seen := "the leases report"
		for _, l := range list.Items {
			message := readyMessage(l.Status.Conditions)
			for _, found := range deniedWrite.FindAllString(message, -1) {
				if !slices.Contains(g.allowed, found) && g.onPoolAndInstance(ctx, found, l.Status.BoundReason()) {
					write = found
					return ""
				}
			}
			if l.Name == name && l.Status.Phase == v1alpha1.LeaseBound {
				return ""
			}
			seen += ": " + message
		}
		return seen
	})
	return write
}

// onPoolAndInstance says whether they report a write too, where it concerns them.
func (g *gatedWorld) onPoolAndInstance(ctx context.Context, write string, leaseReason v1alpha1.Reason) bool {
	if strings.Contains(write, "clusterleases") || strings.Contains(write, "-access") {
		return true
	}
	if leaseReason == v1alpha1.ReasonInstanceBlocked && write != "<DELETE clusterinstances>" {
		if i, err := g.instances.Get(ctx, "pool-0", metav1.GetOptions{}); err != nil || !strings.Contains(fmt.Sprint(i.Status.Conditions), write) {
			return false
		}
	}
	pool, err := g.pools.Get(ctx, poolName, metav1.GetOptions{})
	return err == nil && strings.Contains(readyMessage(pool.Status.Conditions), write)
}

func readyMessage(conditions []metav1.Condition) string {
	if c := meta.FindStatusCondition(conditions, v1alpha1.ConditionReady); c != nil {
		return c.Message
	}
	return ""
}

func (w *world) leaseReady(reason v1alpha1.Reason, texts ...string) *v1alpha1.ClusterLease {
	w.t.Helper()
	return broker.Await(w.t, w.leases, job, func(l *v1alpha1.ClusterLease, _ bool) string {
		return conditionLacks(l.Status.Conditions, v1alpha1.ConditionReady, reason, texts)
	})
}
