package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"
)

// RequiredPod is satisfied by any running and ready pod that matches one of its prefixes.
type RequiredPod struct {
	description string
	prefixes    []types.NamespacedName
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
		at := slices.IndexFunc(required, func(r RequiredPod) bool { return r.description == description })
		if at < 0 {
			at, required = len(required), append(required, RequiredPod{description: description})
		}
		for _, alternative := range alternatives {
			namespace, prefix, ok := strings.Cut(strings.TrimSpace(alternative), "/")
			// A prefix is valid if it can be continued to a pod's name.
			if !ok || description == "" || len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(prefix+"a")) > 0 {
				return nil, fmt.Errorf("%q does not select pods; use NAMESPACE/PREFIX or DESCRIPTION:NAMESPACE/PREFIX|NAMESPACE/PREFIX", clause)
			}
			required[at].prefixes = append(required[at].prefixes, types.NamespacedName{Namespace: namespace, Name: prefix})
		}
	}
	return required, nil
}

func podsReady(required []RequiredPod, temporaryNode string) Check {
	var namespaces []string
	for _, r := range required {
		for _, prefix := range r.prefixes {
			if !slices.Contains(namespaces, prefix.Namespace) {
				namespaces = append(namespaces, prefix.Namespace)
			}
		}
	}
	return func(ctx context.Context, client rest.Interface) error {
		var pods []corev1.Pod
		for _, namespace := range namespaces {
			list, err := get[corev1.PodList](ctx, client, "/api/v1/namespaces", namespace, "pods")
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
			if pod.Namespace != prefix.Namespace || !strings.HasPrefix(pod.Name, prefix.Name) {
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
