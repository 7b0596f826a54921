package hostha

import (
	"context"
	"fmt"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/kubernetes"
)

const (
	writeInterval = 100 * time.Millisecond
	writeTimeout  = 10 * time.Second
)

// Writes is what a client saw from its first acknowledged write until it stopped.
type Writes struct {
	Acknowledged, Failed, Lost int
	// LongestGap is the longest time without an acknowledgement. It ended at GapEnd.
	LongestGap time.Duration
	GapEnd     time.Time
}

func (w Writes) String() string {
	return fmt.Sprintf("pivot: %d writes, %d lost, longest gap %.1f s", w.Acknowledged, w.Lost, w.LongestGap.Seconds())
}

// writer starts a write at every writeInterval, whether or not earlier ones have ended.
type writer struct {
	mu          sync.Mutex
	result      Writes
	created     []types.UID
	first, last time.Time
}

func write(ctx context.Context, kube kubernetes.Interface) (*corev1.ConfigMap, error) {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	return kube.CoreV1().ConfigMaps(metav1.NamespaceDefault).Create(ctx, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{GenerateName: "write-"}}, metav1.CreateOptions{})
}

func (w *writer) run(ctx context.Context, kube kubernetes.Interface) {
	var pending sync.WaitGroup
	for tick := time.Tick(writeInterval); ctx.Err() == nil; <-tick {
		pending.Go(func() { w.record(write(context.WithoutCancel(ctx), kube)) })
	}
	stopped := time.Now()
	pending.Wait()
	w.endGap(stopped)
}

func (w *writer) record(created *corev1.ConfigMap, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case err == nil:
		w.created = append(w.created, created.UID)
		w.endGap(time.Now())
	case len(w.created) > 0:
		w.result.Failed++
	}
}

func (w *writer) endGap(now time.Time) {
	if w.first.IsZero() {
		w.first = now
	} else if gap := now.Sub(w.last); gap > w.result.LongestGap {
		w.result.LongestGap, w.result.GapEnd = gap, now
	}
	w.last = now
}

// verify looks for every acknowledged write, after run has returned.
func (w *writer) verify(ctx context.Context, kube kubernetes.Interface) (Writes, error) {
	list, err := kube.CoreV1().ConfigMaps(metav1.NamespaceDefault).List(ctx, metav1.ListOptions{})
	if err != nil {
		return Writes{}, err
	}
	lost := sets.New(w.created...)
	for _, stored := range list.Items {
		lost.Delete(stored.UID)
	}
	if w.result.Acknowledged, w.result.Lost = len(w.created), len(lost); len(lost) > 0 {
		err = fmt.Errorf("acknowledged writes are missing: %s", w.result)
	}
	return w.result, err
}
