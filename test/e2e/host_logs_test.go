//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
)

// stepLogs keeps the logs of steps, whose runs the controller deletes as soon as they pass.
type stepLogs struct {
	mu   sync.Mutex
	text strings.Builder
}

// followSteps follows all pods of a namespace, and prints their logs if the test fails.
func followSteps(t *testing.T, ns string) *stepLogs {
	logs, followed := &stepLogs{}, map[types.UID]bool{}
	pods := rig.Kube.CoreV1().Pods(ns)
	var group sync.WaitGroup
	followNew := func(ctx context.Context) {
		list, err := pods.List(ctx, metav1.ListOptions{})
		if err != nil {
			return
		}
		for _, pod := range list.Items {
			if followed[pod.UID] || pod.Spec.NodeName == "" { // an unscheduled pod has an empty log
				continue
			}
			stream, err := pods.GetLogs(pod.Name, &corev1.PodLogOptions{Follow: true, Container: pod.Spec.Containers[0].Name}).Stream(ctx)
			if err != nil {
				continue // not started
			}
			followed[pod.UID] = true
			group.Go(func() {
				defer stream.Close()
				for lines := bufio.NewScanner(stream); lines.Scan(); {
					logs.add(pod.Labels["tekton.dev/pipelineTask"], lines.Text())
				}
			})
		}
	}
	group.Go(func() { wait.UntilWithContext(t.Context(), followNew, 200*time.Millisecond) })
	t.Cleanup(func() {
		group.Wait()
		if t.Failed() {
			t.Logf("logs of the steps:\n%s", logs)
		}
	})
	return logs
}

func (l *stepLogs) add(task, line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fmt.Fprintf(&l.text, "%s %s: %s\n", time.Now().Format(time.TimeOnly), task, line)
}

func (l *stepLogs) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}
