// Package health compares the parts of a spare with what was healthy when it became Ready,
// and decides when an unhealthy cluster is destroyed.
package health

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// These name components in the status of instances, so they must not change.
const (
	nodes            = "nodes"
	apiServices      = "apiservices"
	clusterOperators = "clusteroperators"
	nodeLeases       = "nodeleases"
	podsPrefix       = "pods/"
)

var (
	// ErrUnreadable marks a list that is forbidden, not served or too large. It is no evidence of a fault.
	ErrUnreadable = errors.New("the list cannot be read")
	// ErrList marks any other failure of a list.
	ErrList = errors.New("it answers, but cannot list objects")
)

// Component is a group of objects: those of one kind, or the pods of one workload.
type Component struct {
	Healthy int32
	// Faults describe the first few objects that are not healthy.
	Faults []string
}

// Report has the components that could be read, by name.
type Report struct {
	Components map[string]Component
	renewals   Renewals
}

// Lister decodes the response to a GET of the guest's API.
type Lister func(ctx context.Context, path string, into *List) error

// List has what Inspect reads of a list of any kind.
type List struct{ Items []item }

type item struct {
	Metadata struct {
		Name, GenerateName string
		DeletionTimestamp  *metav1.Time
		OwnerReferences    []metav1.OwnerReference
	}
	Spec struct {
		Unschedulable        bool
		RenewTime            time.Time
		LeaseDurationSeconds int32
	}
	Status struct {
		Phase      corev1.PodPhase
		Conditions []condition
	}
}

type condition struct{ Type, Status, Reason, Message string }

// kinds are listed from etcd and not from the API server's cache, which answers even when etcd is down.
var kinds = []struct{ component, path, kind, condition string }{
	{nodes, "/api/v1/nodes", "Node", "Ready"},
	{apiServices, "/apis/apiregistration.k8s.io/v1/apiservices", "APIService", "Available"},
	{clusterOperators, "/apis/config.openshift.io/v1/clusteroperators", "ClusterOperator", "Available"},
	{podsPrefix, "/api/v1/namespaces/kube-system/pods", "kube-system's pod", "Ready"},
}

// nodeProblems are the conditions for which Kubernetes taints a Node against new pods.
var nodeProblems = []string{"MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable"}

const maxFaults = 3

// Inspect lists each kind with get. Its error wraps ErrList.
func Inspect(ctx context.Context, get Lister) (*Report, error) {
	report := &Report{Components: map[string]Component{}}
	for _, k := range kinds {
		var list List
		err := get(ctx, k.path, &list)
		if errors.Is(err, ErrUnreadable) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrList, err)
		}
		report.Components[k.component] = Component{}
		for _, object := range list.Items {
			name, fault := k.component, object.fault(k.condition)
			if fault != "" {
				fault = fmt.Sprintf("%s %.100s %.200s", k.kind, object.Metadata.Name, fault)
			}
			if name == podsPrefix {
				name += fmt.Sprintf("%.100s", object.workload())
			}
			if name != podsPrefix {
				report.add(name, fault)
			}
		}
	}
	err := report.readLeases(ctx, get)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrList, err)
	}
	return report, nil
}

func (r *Report) add(name, fault string) {
	c := r.Components[name]
	if fault == "" {
		c.Healthy++
	} else if len(c.Faults) < maxFaults {
		c.Faults = append(c.Faults, fault)
	}
	r.Components[name] = c
}

// workload is the name that a pod shares with its replacements. It is empty for a pod that has ended or will end.
func (pod item) workload() string {
	ofJob := slices.ContainsFunc(pod.Metadata.OwnerReferences, func(o metav1.OwnerReference) bool { return o.Kind == "Job" })
	ending := pod.Metadata.DeletionTimestamp != nil || pod.Status.Phase == corev1.PodSucceeded
	if ofJob || ending {
		return ""
	}
	return cmp.Or(strings.TrimSuffix(pod.Metadata.GenerateName, "-"), pod.Metadata.Name)
}

// fault continues an object's name with what is wrong with it, or is empty.
func (object item) fault(required string) string {
	fault := "is not " + required
	for _, c := range object.Status.Conditions {
		switch {
		case c.Type == required && c.Status == "True":
			fault = ""
		case c.Type == required:
			return strings.TrimSuffix(fault+": "+cmp.Or(c.Message, c.Reason), ": ")
		case c.Status == "True" && slices.Contains(nodeProblems, c.Type):
			return "has " + c.Type
		}
	}
	if object.Spec.Unschedulable {
		return "is cordoned"
	}
	return fault
}
