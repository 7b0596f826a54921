package pool

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

const (
	// recordsPerPass keeps a large pool responsive. The events of the patches bring the next pass.
	recordsPerPass = 50
	// recordPause follows a refused patch.
	recordPause = 5 * time.Minute
)

var errRecordChanged = errors.New("admission changes the annotation " + guestcluster.PoolLabelsAnnotation)

// recordLabels updates the record of the pool's labels on its current spares. A refusal is only reported:
// the pool works without the record.
func (r *Reconciler) recordLabels(ctx context.Context, pool *v1alpha1.ClusterPool, hash string, deleted []plan.Deletion) error {
	age, refused := r.refusedRecords.Age(r.Clock, string(pool.UID))
	if refused {
		r.EnqueueAfter(pool, recordPause-age)
		return nil
	}
	record := plan.LabelRecord(pool)
	var refusal error
	for _, i := range r.unrecorded(pool, hash, record, deleted) {
		switch err := r.patchRecord(ctx, i, record); {
		case denial.Is(err) || errors.Is(err, errRecordChanged):
			refusal = err
		case err != nil:
			return err
		}
	}
	if refusal != nil {
		r.refusedRecords.Add(r.Clock, string(pool.UID), recordPause)
		r.EnqueueAfter(pool, recordPause)
		controller.GetEventRecorder(ctx).Event(pool, corev1.EventTypeWarning, string(v1alpha1.ReasonRequestRefused),
			"selectors may misjudge spares after the next change of the template: "+denial.Message(refusal, nil))
	}
	return nil
}

// unrecorded leaves out the spares that a lease has reserved, whose claim would conflict with the patch.
func (r *Reconciler) unrecorded(pool *v1alpha1.ClusterPool, hash, record string, deleted []plan.Deletion) (found []*v1alpha1.ClusterInstance) {
	instances, _ := index.InstancesInSlots(r.Instances, pool.Namespace+"/"+pool.Name) // NewController has added the indexes
	for _, i := range instances {
		if !plan.NeedsLabelRecord(pool, i, hash, record) || r.unseen.Has(i) {
			continue
		}
		reserving, _ := index.LeasesOfInstance(r.Leases, string(i.UID))
		if len(reserving) == 0 && !slices.ContainsFunc(deleted, func(d plan.Deletion) bool { return d.UID == i.UID }) {
			found = append(found, i)
		}
	}
	return found[:min(len(found), recordsPerPass)]
}

// patchRecord is guarded by the resourceVersion that was read. An empty record removes the annotation.
func (r *Reconciler) patchRecord(ctx context.Context, i *v1alpha1.ClusterInstance, record string) error {
	type metadata struct {
		ResourceVersion string             `json:"resourceVersion"`
		Annotations     map[string]*string `json:"annotations"`
	}
	annotations := map[string]*string{guestcluster.PoolLabelsAnnotation: nil}
	if record != "" {
		annotations[guestcluster.PoolLabelsAnnotation] = &record
	}
	patch, err := json.Marshal(map[string]metadata{"metadata": {i.ResourceVersion, annotations}})
	if err != nil {
		return err
	}
	written, err := r.Client.GuestclusterV1alpha1().ClusterInstances(i.Namespace).Patch(ctx, i.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return nil // its event brings the next pass
	}
	if err != nil {
		return fmt.Errorf("record the pool's labels on instance %s: %w", i.Name, err)
	}
	r.unseen.Add(i, written.ResourceVersion)
	if written.Annotations[guestcluster.PoolLabelsAnnotation] != record {
		return fmt.Errorf("instance %s: %w", i.Name, errRecordChanged)
	}
	return nil
}
