package plan

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func clonable() *v1alpha1.CRCBundle {
	b := &v1alpha1.CRCBundle{ObjectMeta: metav1.ObjectMeta{Name: "crc-4.22.7-amd64", UID: "b1"}}
	b.MarkReady(v1alpha1.Prepared{
		GoldenVolume: v1alpha1.ObjectReference{Namespace: "guestcluster-bundles", Name: b.Name, UID: "v1"},
		SSHKeySecret: "key", OCPVersion: "4.22.7", SHA256: "abc",
	})
	return b
}

func crcInstance() *v1alpha1.ClusterInstance {
	return &v1alpha1.ClusterInstance{Spec: v1alpha1.ClusterInstanceSpec{
		Type: v1alpha1.TypeCRC, PoolRef: &v1alpha1.OwnerPool{Name: "p", UID: "p1"}, Template: v1alpha1.ClusterTemplate{CRCVersion: "4.22.7"},
	}}
}

func TestCloneSource(t *testing.T) {
	change := func(f func(*v1alpha1.CRCBundle)) *v1alpha1.CRCBundle {
		b := clonable()
		f(b)
		return b
	}
	rows := map[string]struct {
		bundle     *v1alpha1.CRCBundle
		standalone bool
		reason     v1alpha1.Reason
		text       string
	}{
		"a Ready bundle":                   {bundle: clonable()},
		"one that the pool will make":      {reason: v1alpha1.ReasonBundleNotReady, text: "is being created"},
		"one that nobody makes":            {standalone: true, reason: v1alpha1.ReasonBundleNotReady, text: "create it with spec.version 4.22.7 and spec.arch amd64"},
		"one that failed":                  {bundle: change(func(b *v1alpha1.CRCBundle) { b.MarkLost("the volume is gone", metav1.Time{}) }), reason: v1alpha1.ReasonBundleFailed, text: "the volume is gone"},
		"one that is being deleted":        {bundle: change(func(b *v1alpha1.CRCBundle) { b.DeletionTimestamp = &metav1.Time{} }), reason: v1alpha1.ReasonBundleNotReady},
		"one whose status names no volume": {bundle: change(func(b *v1alpha1.CRCBundle) { b.Status.GoldenVolume = nil }), reason: v1alpha1.ReasonBundleNotReady},
	}
	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			i := crcInstance()
			if row.standalone {
				i.Spec.PoolRef = nil
			}
			identity, verdict := CloneSource(i, row.bundle)
			if row.reason == "" {
				want := v1alpha1.BundleIdentity{Name: "crc-4.22.7-amd64", UID: "b1", VolumeUID: "v1", SHA256: "abc"}
				if diff := cmp.Diff(want, identity); !verdict.OK || diff != "" {
					t.Errorf("verdict %+v: %s", verdict, diff)
				}
				return
			}
			if verdict.OK || verdict.Reason != row.reason || !strings.Contains(verdict.Message, row.text) {
				t.Errorf("got %+v", verdict)
			}
		})
	}
}

func TestCloneSourceLost(t *testing.T) {
	chosen := v1alpha1.BundleIdentity{Name: "crc-4.22.7-amd64", UID: "b1", VolumeUID: "v1"}
	rows := map[string]struct {
		change func(*v1alpha1.CRCBundle) *v1alpha1.CRCBundle
		volume types.UID
		want   string
	}{
		"never while both are the same": {nil, "v1", ""},
		"by a volume that is gone":      {nil, "", "was deleted"},
		"by another volume":             {nil, "v2", "was replaced"},
		"by a bundle with another volume": {func(b *v1alpha1.CRCBundle) *v1alpha1.CRCBundle {
			b.Status.GoldenVolume.UID = "v2"
			return b
		}, "v1", "was replaced"},
		"by a bundle that is gone":    {func(*v1alpha1.CRCBundle) *v1alpha1.CRCBundle { return nil }, "v1", "was deleted"},
		"by a bundle that is deleted": {func(b *v1alpha1.CRCBundle) *v1alpha1.CRCBundle { b.DeletionTimestamp = &metav1.Time{}; return b }, "v1", "was deleted"},
		"by another bundle":           {func(b *v1alpha1.CRCBundle) *v1alpha1.CRCBundle { b.UID = "b2"; return b }, "v1", "recreated"},
	}
	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			b := clonable()
			if row.change != nil {
				b = row.change(b)
			}
			got := CloneSourceLost(chosen, b, row.volume)
			if (got == "") != (row.want == "") || !strings.Contains(got, row.want) {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}

// Whatever the order of events, a clone that read another volume is refused, and one that ended before there was another is kept.
func TestCloneSourceChangedProperties(t *testing.T) {
	chosen := v1alpha1.BundleIdentity{Name: bundleName, VolumeUID: "chosen"}
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		after := func(t time.Time) time.Time { return t.Add(time.Duration(random.IntN(6)) * time.Second) }
		begin := time.Unix(1e9, 0)
		deleted, started := after(begin), after(begin)
		replaced, filled, now := after(deleted), after(started), after(after(begin))
		f := CloneFacts{Started: !now.Before(started)}
		if !now.Before(filled) {
			f.Filled = filled
		}
		if now.Before(deleted) {
			f.Volume = chosen.VolumeUID
		} else if !now.Before(replaced) {
			f.Volume, f.VolumeCreated = "other", replaced
		}
		readsAnother := f.Volume == "other" && !started.Before(replaced)
		cannotStart := f.Volume == "" && !f.Started
		safe := f.Volume == chosen.VolumeUID || (f.Started && filled.Before(replaced))
		if got := CloneSourceChanged(chosen, f); ((readsAnother || cannotStart) && got == "") || (safe && got != "") {
			t.Fatalf("seed %d: got %q for %+v", seed, got, f)
		}
	}
}
