//go:build integration && linux

package bind

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/child"
)

// run starts a program of the rig's cache until the benchmark ends.
func (f *farm) run(p builds.Program, name string, args ...string) *child.Process {
	f.b.Helper()
	builder, err := builds.WithoutRig(f.b.Context())
	f.must(err)
	builder.Log = func(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }
	dir, err := builder.Ensure(context.Background(), p)
	f.must(err)
	process, err := child.Start(filepath.Join(dir, name), filepath.Join(f.b.TempDir(), name+".log"), append([]string{name}, args...))
	f.must(err)
	f.b.Cleanup(process.Kill)
	return process
}

// schedule has kube-scheduler bind n pods to nodes that take one pod each.
func (f *farm) schedule(n int) burst {
	f.b.Helper()
	core := f.server.Kube.CoreV1()
	_, err := core.ServiceAccounts(f.namespace).Create(f.b.Context(), &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "default"}}, metav1.CreateOptions{})
	f.must(err)
	one, much := resource.MustParse("1"), resource.MustParse("4Gi")
	f.parallel(n+1, func(ctx context.Context, i int) error {
		fits := corev1.ResourceList{corev1.ResourcePods: one, corev1.ResourceCPU: one, corev1.ResourceMemory: much}
		_, err := core.Nodes().Create(ctx, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("node-%d", i)}, Status: corev1.NodeStatus{
			Capacity: fits, Allocatable: fits, Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
		}}, metav1.CreateOptions{})
		return err
	})
	config := filepath.Join(f.b.TempDir(), "scheduler.yaml")
	f.must(os.WriteFile(config, []byte(`apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
leaderElection: {leaderElect: false}
clientConnection: {kubeconfig: `+f.server.Kubeconfig+`, qps: 5000, burst: 5000}
`), 0o600))
	scheduler := f.run(builds.Kube, "kube-scheduler", "--config="+config, "--secure-port=0")
	defer scheduler.Kill()
	f.pods("first", 1) // it has filled its caches when this is bound
	return f.pods("pod", n)
}

func (f *farm) pods(prefix string, n int) burst {
	f.b.Helper()
	client, no := f.server.Kube.CoreV1().Pods(f.namespace), false
	return requests(f, prefix, n, client.List, client.Watch, func(ctx context.Context, name string, _ int) error {
		_, err := client.Create(ctx, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.PodSpec{
			AutomountServiceAccountToken: &no, Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
			Containers: []corev1.Container{{Name: "c", Image: "example.org/none"}},
		}}, metav1.CreateOptions{})
		return err
	}, func(o runtime.Object) bool { p, ok := o.(*corev1.Pod); return ok && p.Spec.NodeName != "" })
}

var boskosResource = schema.GroupVersionResource{Group: "boskos.k8s.io", Version: "v1", Resource: "resources"}

// boskos has a Boskos with size free resources serve n acquires.
func (f *farm) boskos(size, n int) burst {
	f.b.Helper()
	f.installBoskos()
	names := make([]string, size)
	f.parallel(size, func(ctx context.Context, i int) error {
		names[i] = fmt.Sprintf("cluster-%d", i)
		_, err := f.server.Dynamic.Resource(boskosResource).Namespace(f.namespace).Create(ctx, &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "boskos.k8s.io/v1", "kind": "ResourceObject", "metadata": map[string]any{"name": names[i]},
			"spec": map[string]any{"type": "cluster"}, "status": map[string]any{"state": "free", "owner": "", "lastUpdate": time.Now().UTC().Format(time.RFC3339)},
		}}, metav1.CreateOptions{})
		return err
	})
	config := filepath.Join(f.b.TempDir(), "boskos.yaml")
	f.must(os.WriteFile(config, []byte("resources:\n- type: cluster\n  state: free\n  names: ["+strings.Join(names, ", ")+"]\n"), 0o600))
	ports, err := child.FreePorts(4)
	f.must(err)
	process := f.run(builds.Boskos, "boskos", "--config="+config, "--kubeconfig="+f.server.Kubeconfig, "--namespace="+f.namespace, "--log-level=error",
		fmt.Sprintf("--port=%d", ports[0]), fmt.Sprintf("--health-port=%d", ports[1]), fmt.Sprintf("--metrics-port=%d", ports[2]), fmt.Sprintf("--pprof-port=%d", ports[3]))
	defer process.Kill()
	acquire := func(ctx context.Context, owner string) error {
		query := url.Values{"type": {"cluster"}, "state": {"free"}, "dest": {"busy"}, "owner": {owner}}
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, fmt.Sprintf("http://127.0.0.1:%d/acquire?%s", ports[0], query.Encode()), nil)
		if err != nil {
			return err
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("boskos answered %s", response.Status)
		}
		return nil
	}
	f.must(wait.PollUntilContextTimeout(context.Background(), time.Second, 2*time.Minute, true, func(ctx context.Context) (bool, error) {
		return acquire(ctx, "first") == nil, nil
	}))
	started, ended := make([]time.Time, n), make([]time.Time, n)
	f.parallel(n, func(ctx context.Context, i int) error {
		started[i] = time.Now()
		// It gives up when others were quicker a few times; its clients ask again.
		for acquire(ctx, fmt.Sprintf("job-%d", i)) != nil && ctx.Err() == nil && time.Since(started[i]) < patience {
		}
		ended[i] = time.Now()
		return ctx.Err()
	})
	return newBurst(started, ended)
}

// installBoskos applies the CRDs that its module ships.
func (f *farm) installBoskos() {
	f.b.Helper()
	builder, err := builds.New()
	f.must(err)
	dir, err := builder.ModuleFiles(f.b.Context(), builds.Boskos, "sigs.k8s.io/boskos")
	f.must(err)
	kinds, err := server.ReadFile(filepath.Join(dir, "deployments", "base", "crd.yaml"))
	f.must(err)
	for _, kind := range kinds {
		f.must(f.server.Apply(f.b.Context(), kind))
	}
}
