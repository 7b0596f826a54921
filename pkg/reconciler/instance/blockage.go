package instance

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/runs"
)

// stuckPod matches the reasons that KubeVirt, CDI and HyperShift copy from pods into their conditions.
// CDI hides the text of a pod's refusal behind ErrStartingPod (HandleFailedPod).
var stuckPod = regexp.MustCompile(`Unschedulable|ErrImagePull|ImagePullBackOff|ImagePullFailed|ErrExceededQuota|ErrStartingPod|ErrClaimNotValid`)

// operand is what all third-party objects of an instance have in common.
type operand struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Status            struct {
		Phase      string             `json:"phase"`
		Conditions []metav1.Condition `json:"conditions"`
	} `json:"status"`
}

// operandBlockage inspects the objects that the steps of an unfinished run wait for.
func (r *Reconciler) operandBlockage(ctx context.Context, i *v1alpha1.ClusterInstance, run *pipelinev1.PipelineRun) (string, error) {
	now := r.clock.Now()
	if now.Sub(run.CreationTimestamp.Time) < follow.StartGrace {
		return "", nil
	}
	for _, c := range r.provider(i).Teardown(i).Children {
		if !slices.ContainsFunc(topology.Of(i.Spec.Type).Kinds, func(k topology.Kind) bool { return k.Resource == c.Resource }) {
			continue
		}
		live, err := r.clientOf(i, c).Get(ctx, c.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			continue
		}
		var o operand
		if err == nil {
			err = runtime.DefaultUnstructuredConverter.FromUnstructured(live.Object, &o)
		}
		if err != nil {
			return "", fmt.Errorf("read %s %s: %w", c.Kind, c.Name, err)
		}
		if cause := o.blockage(now); cause != "" {
			return runs.Redact(fmt.Sprintf("%s %s: %s", c.Kind, c.Name, cause)), nil
		}
	}
	return "", nil
}

func (o *operand) blockage(now time.Time) string {
	if now.Sub(o.CreationTimestamp.Time) < follow.StartGrace {
		return ""
	}
	for _, c := range o.Status.Conditions {
		// ClusterVersion conditions describe the guest, whose pods are unschedulable until its nodes join.
		if text := c.Reason + ": " + c.Message; !strings.HasPrefix(c.Type, "ClusterVersion") && (denial.Quoted(text) || stuckPod.MatchString(text)) {
			return text
		}
	}
	// Of all refusals of a PVC, CDI reports only a quota (containerized-data-importer: handlePvcCreation).
	if o.Kind == "DataVolume" && o.Status.Phase == "" {
		return "CDI has not created its PVC: see the DataVolume's events, and the log of cdi-deployment for a policy that refuses it"
	}
	return ""
}
