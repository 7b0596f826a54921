package suite

import (
	"context"
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
)

// longestOutage is shorter than the replacement of a control plane, so it fails an upgrade that loses the quorum.
const longestOutage = 90 * time.Second

// writer creates a ConfigMap every second, and remembers those that the API server has acknowledged.
type writer struct {
	configMaps typedcorev1.ConfigMapInterface
	stop       context.CancelFunc
	stopped    chan struct{}

	attempts     int
	acknowledged sets.Set[string]
	lastWrite    time.Time
	longestGap   time.Duration
}

func startWriter(workload kubernetes.Interface) *writer {
	running, stop := context.WithCancel(ctx)
	w := &writer{
		configMaps: workload.CoreV1().ConfigMaps(metav1.NamespaceDefault), stop: stop, stopped: make(chan struct{}),
		acknowledged: sets.New[string](), lastWrite: time.Now(),
	}
	go func() {
		defer close(w.stopped)
		wait.Until(w.write, time.Second, running.Done())
	}()
	return w
}

func (w *writer) write() {
	limited, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	w.attempts++
	name := fmt.Sprint("write-", w.attempts)
	_, err := w.configMaps.Create(limited, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{})
	w.longestGap = max(w.longestGap, time.Since(w.lastWrite))
	if err != nil {
		GinkgoLogr.Info("A write failed", "error", err)
		return
	}
	w.acknowledged.Insert(name)
	w.lastWrite = time.Now()
}

func (w *writer) stopAndVerify() {
	w.stop()
	<-w.stopped
	AddReportEntry("writes", fmt.Sprintf("%d of %d writes were acknowledged, at most %s apart",
		w.acknowledged.Len(), w.attempts, w.longestGap.Round(time.Second)))
	list, err := w.configMaps.List(ctx, metav1.ListOptions{})
	Expect(err).NotTo(HaveOccurred())
	lost := w.acknowledged.Clone()
	for _, stored := range list.Items {
		lost.Delete(stored.Name)
	}
	Expect(w.acknowledged).NotTo(BeEmpty())
	Expect(sets.List(lost)).To(BeEmpty(), "acknowledged writes are lost")
	Expect(w.longestGap).To(BeNumerically("<", longestOutage), "the cluster accepted no write for too long")
}
