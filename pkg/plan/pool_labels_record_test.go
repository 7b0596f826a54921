package plan

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestOutdatedSparesAreJudgedByTheirLastCurrentLabels(t *testing.T) {
	keys := []string{"cni", "cni2", "example.com/cni", guestcluster.PoolArchLabel, guestcluster.PoolVersionLabel}
	values := []string{"", "a", "ab", "4.1"}
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(from ...string) string { return from[random.IntN(len(from))] }
		pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{UID: "pool", Labels: map[string]string{}}, Spec: v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeCustom}}
		edits := []func(){
			func() { pool.Labels[pick(keys...)] = pick(values...) },
			func() { delete(pool.Labels, pick(keys...)) },
			func() { pool.Spec.Template.OCPVersion = pick("", "4.1", "x,cni=a") },
			func() { pool.Status.Architecture = pick(values...) },
			func() { pool.Status.InputsHash = pick("", "other") },
		}
		lastCurrent := map[*v1alpha1.ClusterInstance]labels.Set{}
		for range 12 {
			for range 1 + random.IntN(3) {
				edits[random.IntN(len(edits))]()
			}
			hash, _ := TemplateHash(pool)
			created := &v1alpha1.ClusterInstance{Spec: v1alpha1.ClusterInstanceSpec{PoolRef: &v1alpha1.OwnerPool{UID: pool.UID}}}
			created.Annotations = map[string]string{guestcluster.TemplateHashAnnotation: hash}
			lastCurrent[created] = nil
			key, value := pick(keys...), pick(values...)
			selector := pick(key+"="+value, key+"!="+value, key, "!"+key) + pick("", ",cni!=a", ",cni2")
			lease, record := selectorLease("l", selector, 0), LabelRecord(pool)
			for i := range lastCurrent {
				if NeedsLabelRecord(pool, i, hash, record) {
					i.Annotations[guestcluster.PoolLabelsAnnotation] = record
				}
				if NeedsLabelRecord(pool, i, hash, record) {
					t.Fatalf("seed %d: the record %s is written twice", seed, record)
				}
				if !IsStale(i, hash) {
					lastCurrent[i] = PoolLabels(pool)
				} else if got := Accepts(lease, i, hash); got != Selects(lease, lastCurrent[i]) {
					t.Fatalf("seed %d: selector %s accepts a spare that had %v: %t", seed, selector, lastCurrent[i], got)
				}
			}
		}
	}
}

func TestLongLabelsAreNotRecorded(t *testing.T) {
	pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{}}}
	for n := range 30 {
		pool.Labels[fmt.Sprint("key", n)] = strings.Repeat("x", 63)
		if record := LabelRecord(pool); len(record) > maxLabelRecord || (record != "" && record != PoolLabels(pool).String()) {
			t.Fatalf("%d labels have the record %s", n+1, record)
		}
	}
}

func FuzzRecordedLabels(f *testing.F) {
	f.Add("4.1,cni=a", "cni")
	f.Add("=,", guestcluster.PoolVersionLabel)
	f.Fuzz(func(t *testing.T, version, key string) {
		pool := &v1alpha1.ClusterPool{Spec: v1alpha1.ClusterPoolSpec{Template: v1alpha1.ClusterTemplate{OCPVersion: version}}}
		record := recordedLabels(LabelRecord(pool))
		if record != "" && record.Has(key) != PoolLabels(pool).Has(key) {
			t.Errorf("the record %q has %q: %t", record, key, record.Has(key))
		}
	})
}
