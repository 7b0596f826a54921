package describe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/redact"
)

const (
	logTimeout  = 10 * time.Second
	maxLogBytes = 1 << 20
	maxLogLine  = 1000
)

// run is a PipelineRun or a TaskRun.
type run struct {
	metav1.ObjectMeta `json:"metadata"`
	Status            struct {
		Conditions []metav1.Condition `json:"conditions"`
		PodName    string             `json:"podName"`
		Steps      []step             `json:"steps"`
	} `json:"status"`
}

type step struct {
	corev1.ContainerState
	Name              string `json:"name"`
	Container         string `json:"container"`
	TerminationReason string `json:"terminationReason"`
}

// node adds the run to parent.
func (r *run) node(parent *Node, kind, name string) (n *Node, succeeded bool) {
	c := cmp.Or(meta.FindStatusCondition(r.Status.Conditions, "Succeeded"), &metav1.Condition{Reason: "Pending"})
	n = parent.child(kind, r.Namespace, name, c.Reason)
	if c.Status != metav1.ConditionTrue {
		n.detail("Message", redact.Text(c.Message))
	}
	return n, c.Status == metav1.ConditionTrue
}

func (d Describer) recordedRun(ctx context.Context, parent *Node, purpose, namespace string, ref *v1alpha1.RunStatus) {
	if ref == nil {
		return
	}
	r, err := kubeapi.Get[run](ctx, d.Core.RESTClient(), kubeapi.PipelineRuns, namespace, ref.Name)
	if apierrors.IsNotFound(err) || (err == nil && ref.UID != "" && r.UID != ref.UID) {
		parent.child("PipelineRun", namespace, ref.Name, "NotFound").detail("Purpose", purpose)
	} else if !parent.failed(err) {
		d.pipelineRun(ctx, parent, purpose, r)
	}
}

func (d Describer) ownedRuns(ctx context.Context, parent *Node, purpose, inventory string, owner metav1.Object) {
	list, err := kubeapi.List[*run](ctx, d.Core.RESTClient(), kubeapi.PipelineRuns, owner.GetNamespace(), guestcluster.InventoryLabel+"="+inventory)
	parent.failed(err)
	for _, r := range firstOf(parent, "runs", controlledBy(owner, list.Items)) {
		d.pipelineRun(ctx, parent, purpose, r)
	}
}

// controlledBy returns the owner's runs, the oldest first.
func controlledBy(owner metav1.Object, runs []*run) []*run {
	slices.SortStableFunc(runs, func(a, b *run) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	return slices.DeleteFunc(runs, func(r *run) bool { return !metav1.IsControlledBy(r, owner) })
}

func (d Describer) pipelineRun(ctx context.Context, parent *Node, purpose string, r *run) {
	n, succeeded := r.node(parent, "PipelineRun", r.Name)
	n.detail("Purpose", purpose)
	if succeeded {
		return
	}
	list, err := kubeapi.List[*run](ctx, d.Core.RESTClient(), kubeapi.TaskRuns, r.Namespace, "tekton.dev/pipelineRun="+r.Name)
	n.failed(err)
	for _, task := range controlledBy(r, list.Items) {
		if child, succeeded := task.node(n, "Task", cmp.Or(task.Labels["tekton.dev/pipelineTask"], task.Name)); !succeeded {
			child.detail("Pod", task.Status.PodName)
			d.currentStep(ctx, child, task)
		}
	}
}

// currentStep adds the first step that has not succeeded. Later ones say nothing:
// their containers run while they wait, and exit with 1 when they are skipped.
func (d Describer) currentStep(ctx context.Context, parent *Node, task *run) {
	for _, s := range task.Status.Steps {
		state := "Running"
		switch end := s.Terminated; {
		case s.Waiting != nil:
			parent.child("Step", task.Namespace, s.Name, cmp.Or(s.Waiting.Reason, "Waiting")).detail("Message", s.Waiting.Message)
			return
		case end != nil && (end.ExitCode == 0 || s.TerminationReason == "Continued"):
			continue
		case end != nil:
			state = fmt.Sprintf("%s, exit code %d", cmp.Or(s.TerminationReason, end.Reason, "Error"), end.ExitCode)
		}
		d.log(ctx, parent.child("Step", task.Namespace, s.Name, state), task.Status.PodName, s.Container)
		return
	}
}

func (d Describer) log(ctx context.Context, n *Node, pod, container string) {
	wanted := d.Tail > 0 && !d.OnlyKeptLogs
	if !wanted || pod == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	options := &corev1.PodLogOptions{Container: container, TailLines: &d.Tail, LimitBytes: new(int64(maxLogBytes))}
	result := d.Core.Pods(n.Namespace).GetLogs(pod, options).Do(ctx)
	text, err := result.Raw()
	if err != nil {
		n.failed(&kubeapi.Error{What: "get pods/log " + n.Namespace + "/" + pod, Err: result.Error()})
		return
	}
	for line := range strings.Lines(redact.Text(string(text))) {
		n.Log = append(n.Log, printable.Shorten(strings.TrimRight(printable.Line(line), " "), maxLogLine))
	}
}
