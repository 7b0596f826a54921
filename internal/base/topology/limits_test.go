package topology

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/internal/base/limitrange"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestFitsNamesEveryResource(t *testing.T) {
	limits := limitrange.Set{{Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{
		{Type: corev1.LimitTypeContainer, Max: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1"), corev1.ResourceMemory: resource.MustParse("1Gi")}},
		{Type: corev1.LimitTypePersistentVolumeClaim, Max: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("50Gi")}},
	}}}}
	for kind, parts := range map[v1alpha1.ClusterType][]string{
		v1alpha1.TypePod: {"needs cpu 2", "needs memory 2Gi"},
		v1alpha1.TypeCRC: {"needs cpu 4", "needs memory 14656Mi", "needs storage 80Gi", "6%"},
	} {
		got := fmt.Sprint(Of(kind).Fits(&v1alpha1.ClusterTemplate{}, limits))
		for _, want := range parts {
			if !strings.Contains(got, want) || strings.Contains(got, "\n") {
				t.Errorf("%s: got %q, want one line with %q", kind, got, want)
			}
		}
	}
}
