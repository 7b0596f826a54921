package plan

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// maxLabelRecord fits the 2 KiB that the controller reads of an object's annotations if they are large.
const maxLabelRecord = 1536

// LabelRecord is the PoolLabelsAnnotation of a pool's current instances: key=value, sorted and joined by commas.
// It is empty if the labels are too long, because a part of them would match selectors that all of them do not.
func LabelRecord(pool *v1alpha1.ClusterPool) string {
	set := PoolLabels(pool)
	for key, value := range set {
		set[key] = strings.ReplaceAll(value, ",", ";") // a version can be any text; no selector names either character
	}
	if record := set.String(); len(record) <= maxLabelRecord {
		return record
	}
	return ""
}

// RecordLabels gives a new instance its pool's LabelRecord.
func RecordLabels(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance) {
	if record := LabelRecord(pool); record != "" {
		metav1.SetMetaDataAnnotation(&i.ObjectMeta, guestcluster.PoolLabelsAnnotation, record)
	}
}

// NeedsLabelRecord reports whether an instance is a current spare of the pool with another record.
// The hash and the record must come from the same version of the pool.
func NeedsLabelRecord(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance, hash, record string) bool {
	if i.Annotations[guestcluster.PoolLabelsAnnotation] == record || IsStale(i, hash) {
		return false
	}
	own := i.Spec.PoolRef != nil && i.Spec.PoolRef.UID == pool.UID
	ending := i.DeletionTimestamp != nil || i.IsFailed()
	return own && !ending && i.Spec.ClaimRef == nil
}

// recordedLabels lets a selector read a LabelRecord without building a map.
type recordedLabels string

var _ labels.Labels = recordedLabels("")

func (r recordedLabels) Lookup(key string) (string, bool) {
	for pair := range strings.SplitSeq(string(r), ",") {
		if name, value, _ := strings.Cut(pair, "="); name == key {
			return value, true
		}
	}
	return "", false
}

func (r recordedLabels) Has(key string) bool {
	_, found := r.Lookup(key)
	return found
}

func (r recordedLabels) Get(key string) string {
	value, _ := r.Lookup(key)
	return value
}
