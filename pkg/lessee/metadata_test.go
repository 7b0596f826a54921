package lessee

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/validation"
	metavalidation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
)

var metadataRows = []struct{ labels, annotations, want string }{
	{"team=ci, cost = 7\r\n\r\nempty=,", "note=a=b, c\n", "map[cost:7 empty: team:ci] map[note:a=b, c]"},
	{"team: ci", "", "write one key=value"},
	{"team=a,team=b", "", "twice"},
	{"team=a b", "", `param labels: value "a b"`},
	{"", "guestcluster.opdev.io/custom-run=x", "is reserved"},
}

func orderWith(labels, annotations string) (Order, *Problem) {
	params := AcquireParams()
	params[ParamPool], params[ParamTTL], params[ParamLabels], params[ParamAnnotations] = "pool", "1h", labels, annotations
	return NewOrder(Holder{Namespace: "ci", RunUID: "uid"}, params)
}

func TestLeaseMetadata(t *testing.T) {
	for _, row := range metadataRows {
		order, problem := orderWith(row.labels, row.annotations)
		if got := fmt.Sprint(order.Lease().Labels, order.Lease().Annotations, problem); !strings.Contains(got, row.want) {
			t.Errorf("got %s, want %s", got, row.want)
		}
	}
}

func FuzzLeaseMetadata(f *testing.F) {
	for _, row := range metadataRows {
		f.Add(row.labels, row.annotations)
	}
	f.Fuzz(func(t *testing.T, labels, annotations string) {
		order, _ := orderWith(labels, annotations)
		lease := order.Lease()
		if errs := append(metavalidation.ValidateLabels(lease.Labels, nil), validation.ValidateAnnotations(lease.Annotations, nil)...); len(errs) > 0 {
			t.Error(errs)
		}
	})
}
