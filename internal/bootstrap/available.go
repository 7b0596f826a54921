package bootstrap

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/rest"
)

// minimumNodes keeps a component available while one of its instances restarts.
const minimumNodes = 2

type staticPodOperator struct {
	Status struct {
		NodeStatuses []struct {
			NodeName        string `json:"nodeName"`
			CurrentRevision int    `json:"currentRevision"`
		} `json:"nodeStatuses"`
	} `json:"status"`
}

// OperatorsAvailable holds when each of OpenShift's three control-plane operators has installed a revision on two nodes.
func OperatorsAvailable(ctx context.Context, client rest.Interface) error {
	var problems []string
	for _, resource := range []string{"kubeapiservers", "kubecontrollermanagers", "kubeschedulers"} {
		operator, err := get[staticPodOperator](ctx, client, "/apis/operator.openshift.io/v1", resource, "cluster")
		if err != nil {
			return fmt.Errorf("%s/cluster: %w", resource, err)
		}
		nodes := sets.New[string]()
		for _, node := range operator.Status.NodeStatuses {
			if node.CurrentRevision >= 1 {
				nodes.Insert(node.NodeName)
			}
		}
		problems = appendShortage(problems, resource+"/cluster", nodes)
	}
	return oneLine(problems)
}

// PodsAvailable holds when each control-plane component has a ready pod on two Ready nodes
// other than the temporary one. It finds the pods in kube-system by their label "component".
func PodsAvailable(temporaryNode string) Check {
	return func(ctx context.Context, client rest.Interface) error {
		nodes, err := get[corev1.NodeList](ctx, client, "/api/v1/nodes")
		if err != nil {
			return err
		}
		pods, err := get[corev1.PodList](ctx, client, "/api/v1/namespaces/kube-system/pods")
		if err != nil {
			return err
		}
		counts := map[string]bool{}
		for _, node := range nodes.Items {
			counts[node.Name] = node.Name != temporaryNode && slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
				return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
			})
		}
		var problems []string
		for _, component := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
			available := sets.New[string]()
			for _, pod := range pods.Items {
				if pod.Labels["component"] == component && counts[pod.Spec.NodeName] && podReady(pod) {
					available.Insert(pod.Spec.NodeName)
				}
			}
			problems = appendShortage(problems, component, available)
		}
		return oneLine(problems)
	}
}

func appendShortage(problems []string, component string, nodes sets.Set[string]) []string {
	if len(nodes) >= minimumNodes {
		return problems
	}
	return append(problems, fmt.Sprintf("%s is available on %d of %d required nodes", component, len(nodes), minimumNodes))
}
