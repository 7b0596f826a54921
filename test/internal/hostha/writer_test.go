package hostha

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"
)

func TestWriterFindsLossesAndGaps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w writer
		kept := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: "kept", UID: "kept"}}
		w.record(kept, nil)
		time.Sleep(3 * time.Second)
		w.record(nil, errors.New("refused"))
		time.Sleep(4 * time.Second)
		w.record(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{UID: "lost"}}, nil)
		got, err := w.verify(t.Context(), fake.NewSimpleClientset(kept))
		if err == nil || got.Failed != 1 || got.String() != "pivot: 2 writes, 1 lost, longest gap 7.0 s" {
			t.Errorf("got %s, %d failed, %v", got, got.Failed, err)
		}
	})
}
