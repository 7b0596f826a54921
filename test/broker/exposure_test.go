package broker_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// pipelineWithFixUp installs a user's Pipeline that runs the shipped fix-up under another name.
func (w crcWorld) pipelineWithFixUp() string {
	w.t.Helper()
	var task pipelinev1.Task
	text, err := os.ReadFile("../../tasks/fix-up-guest.yaml")
	if err == nil {
		err = yaml.Unmarshal(bytes.ReplaceAll(text, []byte("ko://"), nil), &task)
	}
	if err != nil {
		w.t.Fatal(err)
	}
	pipelines := w.server.Tekton.TektonV1().Pipelines(guestcluster.SystemNamespace)
	pipeline, err := pipelines.Get(w.t.Context(), "provision-crc", metav1.GetOptions{})
	if err != nil {
		w.t.Fatal(err)
	}
	pipeline.ObjectMeta = metav1.ObjectMeta{Name: w.server.Name("own-crc")}
	pipeline.Spec.Tasks = append(pipeline.Spec.Tasks, pipelinev1.PipelineTask{
		Name: broker.FixUpTask, TaskSpec: &pipelinev1.EmbeddedTask{TaskSpec: pipelinev1.TaskSpec{Steps: task.Spec.Steps}}})
	if _, err := pipelines.Create(w.t.Context(), pipeline, metav1.CreateOptions{}); err != nil {
		w.t.Fatal(err)
	}
	return pipeline.Name
}

// networkClient is a pod: its labels, and those of its namespace unless that is the VM's.
type networkClient struct{ pod, namespace labels.Set }

func (c networkClient) reaches(policy *networkingv1.NetworkPolicy, port int32) bool {
	selects := func(s *metav1.LabelSelector, set labels.Set) bool {
		selector, err := metav1.LabelSelectorAsSelector(s)
		return err == nil && selector.Matches(set)
	}
	return slices.ContainsFunc(policy.Spec.Ingress, func(rule networkingv1.NetworkPolicyIngressRule) bool {
		to := slices.ContainsFunc(rule.Ports, func(p networkingv1.NetworkPolicyPort) bool { return p.Port.IntVal == port })
		from := slices.ContainsFunc(rule.From, func(p networkingv1.NetworkPolicyPeer) bool {
			return (p.PodSelector == nil || selects(p.PodSelector, c.pod)) &&
				(p.NamespaceSelector == nil && c.namespace == nil || selects(p.NamespaceSelector, c.namespace))
		})
		return (to || len(rule.Ports) == 0) && (from || len(rule.From) == 0)
	})
}

var (
	routerPod    = networkClient{namespace: labels.Set{"policy-group.network.openshift.io/ingress": ""}}
	neighbourPod = networkClient{pod: labels.Set{guestcluster.InstanceUIDLabel: "another", "tekton.dev/pipelineRun": "another"}}
)

// exposureHistory lists the writes that decide who can reach the guest, in order.
func (w crcWorld) exposureHistory() (events []string) {
	w.t.Helper()
	revisions, err := broker.HistoryOf(w.server).Until(w.t.Context(), w.namespace)
	if err != nil {
		w.t.Fatal(err)
	}
	seen := map[types.UID]bool{}
	for _, r := range revisions {
		switch kind := r.Object.GetKind(); {
		case kind == "NetworkPolicy" && !r.Gone:
			policy, err := broker.As[networkingv1.NetworkPolicy](r)
			if err != nil || neighbourPod.reaches(policy, 22) || routerPod.reaches(policy, 22) {
				w.t.Errorf("SSH is open: %+v, %v", policy, err)
			}
			events = append(events, map[bool]string{true: "open", false: "closed"}[routerPod.reaches(policy, 6443)])
		case kind == "TaskRun" && !r.Gone:
			if taskRun, err := broker.As[pipelinev1.TaskRun](r); err == nil && taskRun.IsSuccessful() {
				events = append(events, "proved")
			}
		case !slices.Contains([]string{"VirtualMachine", "Route", "NetworkPolicy"}, kind):
		case r.Gone:
			events = append(events, "-"+kind)
		case !seen[r.Object.GetUID()]:
			events = append(events, kind)
		}
		seen[r.Object.GetUID()] = true
	}
	return events
}

func TestGuestIsClosedUntilTheFixUpSucceeds(t *testing.T) {
	t.Parallel()
	proved := broker.Act{FixUp: corev1.ConditionTrue}
	for name, row := range map[string]struct {
		first  broker.Act
		reason v1alpha1.Reason
		want   string
	}{
		"one attempt": {proved, v1alpha1.ReasonInstanceReady,
			"[closed VirtualMachine proved open Route -VirtualMachine -Route -NetworkPolicy]"},
		"a second attempt": {broker.Act{FixUp: corev1.ConditionTrue, Cancel: true}, v1alpha1.ReasonInstanceReady,
			"[closed VirtualMachine proved open Route closed -Route proved open Route -VirtualMachine -Route -NetworkPolicy]"},
		"a failed fix-up": {broker.Act{FixUp: corev1.ConditionFalse, Fail: true, ExitCode: 11}, v1alpha1.ReasonRunFailed,
			"[closed VirtualMachine -VirtualMachine -NetworkPolicy]"},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := runningCRC(t, func(_, attempt string) broker.Act { return map[string]broker.Act{"0": row.first, "1": proved}[attempt] })
			broker.HistoryOf(w.server)
			_, err := w.instances.Create(t.Context(), &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Name: alone}, Spec: v1alpha1.ClusterInstanceSpec{
				Type: v1alpha1.TypeCRC, Template: byHand(), Provisioning: &v1alpha1.Provisioning{Pipeline: w.pipelineWithFixUp()},
			}}, metav1.CreateOptions{})
			if err != nil {
				t.Fatal(err)
			}
			w.instanceCondition(alone, v1alpha1.ConditionReady, row.reason)
			w.giveBack()
			if got := fmt.Sprint(w.exposureHistory()); got != row.want {
				t.Errorf("got  %s\nwant %s", got, row.want)
			}
		})
	}
}

// A Pipeline without the shipped fix-up gives no signal, and may need the Route at any time.
func TestPipelineWithoutFixUpGetsItsRoute(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, always(broker.Act{Hang: true}))
		template := byHand()
		template.AllowedSourceRanges = []string{"192.0.2.0/24"}
		i := w.instance(template)
		w.routeAllows(i, "192.0.2.0/24")
		policy, err := w.server.Kube.NetworkingV1().NetworkPolicies(w.namespace).Get(t.Context(), i.DerivedName(), metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		run, err := w.server.Tekton.TektonV1().PipelineRuns(w.namespace).Get(t.Context(), i.RunName(0), metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		// tektoncd/pipeline: getTaskrunLabels and makeLabels copy a run's labels to its pods.
		step := networkClient{pod: labels.Merge(run.Labels, labels.Set{"tekton.dev/pipelineRun": run.Name})}
		if policy.Spec.PodSelector.MatchLabels[guestcluster.EndpointLabel] != string(i.UID) || !step.reaches(policy, 22) ||
			!routerPod.reaches(policy, 6443) || routerPod.reaches(policy, 10250) || neighbourPod.reaches(policy, 6443) {
			t.Errorf("policy: %+v", policy.Spec)
		}
	})
}

// An instance of a release without NetworkPolicies gets one, and keeps its Route.
func TestMissingNetworkPolicyIsCreated(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.instance(byHand())
		i := w.ready(alone)
		policies := w.server.Kube.NetworkingV1().NetworkPolicies(w.namespace)
		if err := policies.Delete(t.Context(), i.DerivedName(), metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
			t.Fatal(err)
		}
		before := w.get(routeGVR, i.DerivedName())
		w.patchRoute(i, `{"metadata": {"labels": {"reconcile": "now"}}}`)
		policy := broker.Await(t, policies, i.DerivedName(), func(_ *networkingv1.NetworkPolicy, found bool) string {
			return map[bool]string{false: "it does not exist"}[found]
		})
		if !neighbourPod.reaches(policy, 6443) || w.get(routeGVR, i.DerivedName()).GetUID() != before.GetUID() {
			t.Errorf("the API was closed: %+v", policy.Spec)
		}
	})
}

func (w *world) patchRoute(i *v1alpha1.ClusterInstance, patch string) {
	w.t.Helper()
	_, err := w.server.Dynamic.Resource(routeGVR).Namespace(w.namespace).Patch(w.t.Context(), i.DerivedName(), types.MergePatchType, []byte(patch), metav1.PatchOptions{})
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) routeAllows(i *v1alpha1.ClusterInstance, want string) {
	w.t.Helper()
	w.eventually("the Route's allowlist", func(ctx context.Context) string {
		route, err := w.server.Dynamic.Resource(routeGVR).Namespace(w.namespace).Get(ctx, i.DerivedName(), metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		if got := route.GetAnnotations(); got["haproxy.router.openshift.io/ip_allowlist"] != want || got["haproxy.router.openshift.io/ip_whitelist"] != want {
			return fmt.Sprintf("annotations %v", got)
		}
		return ""
	})
}

func TestSourceRangesAreRestored(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.Template.AllowedSourceRanges = []string{" 192.0.2.7", "2001:DB8::/32\r\n"}
		})
		w.available(1)
		w.routeAllows(w.slot(0), "192.0.2.7/32 2001:db8::/32")
		w.patchRoute(w.slot(0), `{"metadata": {"annotations": {"haproxy.router.openshift.io/ip_allowlist": "0.0.0.0/0"}}}`)
		w.routeAllows(w.slot(0), "192.0.2.7/32 2001:db8::/32")
	})
}

func TestInvalidSourceRangeBlocksThePool(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			s.Template.AllowedSourceRanges = []string{"192.0.2.0/24", "10.0.0.0/33"}
		})
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonInvalidTemplate, "allowedSourceRanges", "10.0.0.0/33")
		if left := w.children(t.Context(), ""); left != "" {
			t.Error(left)
		}
	})
}

func TestRefusedRouteIsReported(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const refused = `{"routerName": "default", "conditions": [{"type": "Admitted", "status": "False", "reason": "HostAlreadyClaimed", "message": "replaced by older route x"}]}`
		w := running(t, always(broker.Act{Hang: true}))
		w.pool(nil)
		i := w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonRunRunning)
		w.patchRoute(i, `{"status": {"ingress": [`+refused+`]}}`)
		w.instanceCondition(i.Name, v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonRouteNotAdmitted, "router default: HostAlreadyClaimed: replaced by older route x")
		w.patchRoute(i, `{"status": {"ingress": [`+refused+`, {"routerName": "ci", "conditions": [{"type": "Admitted", "status": "True"}]}]}}`)
		w.instanceCondition(i.Name, v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonNamespaceEnabled)
	})
}

func TestUnreachableGuestNamesItsRoute(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, nil)
		w.guests.Silence("api-", true)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) { s.Template.AllowedSourceRanges = []string{"192.0.2.0/24"} })
		w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonGuestAPIUnreachable, "route-labels in the ConfigMap", "allowedSourceRanges")
	})
}
