package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"
)

// RequiredPod is satisfied by any running and ready pod that matches one of its prefixes.
type RequiredPod struct {
	description string
	prefixes    []string // of NAMESPACE/NAME
}

// ParseRequiredPods reads clauses of the form NAMESPACE/PREFIX or DESCRIPTION:NAMESPACE/PREFIX|NAMESPACE/PREFIX.
// Clauses with the same description are alternatives.
func ParseRequiredPods(clauses []string) ([]RequiredPod, error) {
	var required []RequiredPod
	for _, clause := range clauses {
		description, list, described := strings.Cut(strings.TrimSpace(clause), ":")
		alternatives := []string{description}
		if described {
			alternatives = strings.Split(list, "|")
		}
		for _, alternative := range alternatives {
			prefix := strings.TrimSpace(alternative)
			if description == "" || !strings.Contains(prefix, "/") || !canMatch(prefix) {
				return nil, selectsNothing(clause)
			}
			required = withPrefix(required, description, prefix)
		}
	}
	return required, nil
}

// ParseLoosePods reads clauses as OpenShift's program does. A prefix may end within the namespace, or be empty,
// and a second colon ends a clause. Only what no pod can satisfy is refused.
func ParseLoosePods(clauses []string) ([]RequiredPod, error) {
	var required []RequiredPod
	for _, clause := range clauses {
		parts := strings.Split(strings.TrimSpace(clause), ":")
		alternatives := parts
		if len(parts) > 1 {
			alternatives = strings.Split(parts[1], "|")
		}
		for _, alternative := range alternatives {
			required = withPrefix(required, parts[0], strings.TrimSpace(alternative))
		}
	}
	for i, r := range required {
		if required[i].prefixes = slices.DeleteFunc(r.prefixes, func(prefix string) bool { return !canMatch(prefix) }); len(required[i].prefixes) == 0 {
			return nil, selectsNothing(r.description)
		}
	}
	return required, nil
}

func selectsNothing(clause string) error {
	return fmt.Errorf("%q does not select pods; use NAMESPACE/PREFIX or DESCRIPTION:NAMESPACE/PREFIX|NAMESPACE/PREFIX", clause)
}

// canMatch reports whether a prefix can be continued to a pod's NAMESPACE/NAME.
func canMatch(prefix string) bool {
	namespace, name, complete := strings.Cut(prefix, "/")
	if !complete {
		namespace += "a"
	}
	return len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(name+"a")) == 0
}

func withPrefix(required []RequiredPod, description, prefix string) []RequiredPod {
	at := slices.IndexFunc(required, func(r RequiredPod) bool { return r.description == description })
	if at < 0 {
		at, required = len(required), append(required, RequiredPod{description: description})
	}
	required[at].prefixes = append(required[at].prefixes, prefix)
	return required
}

func podsReady(required []RequiredPod, temporaryNode string) Check {
	var collections []string
	for _, r := range required {
		for _, prefix := range r.prefixes {
			collection := "/api/v1/pods"
			if namespace, _, complete := strings.Cut(prefix, "/"); complete {
				collection = "/api/v1/namespaces/" + namespace + "/pods"
			}
			if !slices.Contains(collections, collection) {
				collections = append(collections, collection)
			}
		}
	}
	return func(ctx context.Context, client rest.Interface) error {
		var pods []corev1.Pod
		for _, collection := range collections {
			list, err := get[corev1.PodList](ctx, client, collection)
			if err != nil {
				return err
			}
			pods = append(pods, list.Items...)
		}
		pods = slices.DeleteFunc(pods, func(pod corev1.Pod) bool { return temporaryNode != "" && pod.Spec.NodeName == temporaryNode })
		var problems []string
		for _, r := range required {
			if problem := r.problem(pods); problem != "" {
				problems = append(problems, "required pod "+r.description+" "+problem)
			}
		}
		return oneLine(problems)
	}
}

func oneLine(problems []string) error {
	if len(problems) == 0 {
		return nil
	}
	return errors.New(strings.Join(problems, "; "))
}

func (r RequiredPod) problem(pods []corev1.Pod) string {
	problem := "does not exist"
	for _, pod := range pods {
		for _, prefix := range r.prefixes {
			if !strings.HasPrefix(pod.Namespace+"/"+pod.Name, prefix) {
				continue
			}
			if podReady(pod) {
				return ""
			}
			problem = fmt.Sprintf("is not ready: %s is %s%s", pod.Name, pod.Status.Phase, podCause(pod))
		}
	}
	return problem
}

func podReady(pod corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && pod.Status.Phase == corev1.PodRunning &&
		slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
			return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
		})
}

func podCause(pod corev1.Pod) string {
	for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if waiting := container.State.Waiting; waiting != nil {
			return strings.TrimSuffix(": "+waiting.Reason+": "+waiting.Message, ": ")
		}
	}
	for _, condition := range pod.Status.Conditions {
		if condition.Status == corev1.ConditionFalse && condition.Message != "" {
			return ": " + condition.Message
		}
	}
	return ""
}
