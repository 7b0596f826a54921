//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rigtest"
)

// withLoadedImages changes workload-pipeline.yaml to images that cannot be pulled.
// The Task loads that of the Deployment. The Job, and so the run, waits for that of loadWithPlugin.
func withLoadedImages(t *testing.T, pipeline string) string {
	const pulled, never = "image: docker.io/library/busybox:1.37\n", "\n              imagePullPolicy: Never\n"
	for _, change := range [][2]string{
		{pulled, "image: web:dev" + never},
		{pulled, "image: client:dev" + never},
		{"    - name: test\n      runAfter: [acquire]\n", `    - name: load
      taskRef: {name: load-image}
      params:
        - {name: kubeconfig-secret, value: $(tasks.acquire.results.kubeconfig-secret)}
        - {name: images, value: "web:dev=` + confine.NodeIP + `:5000/library/busybox:1.37"}
        - {name: plain-http, value: "true"}
    - name: test
      runAfter: [load]
`},
	} {
		if !strings.Contains(pipeline, change[0]) {
			t.Fatalf("the example lacks %q", change[0])
		}
		pipeline = strings.Replace(pipeline, change[0], change[1], 1)
	}
	return pipeline
}

// loadWithPlugin loads one layer twice. The Job's image has it in a form that the nodes never received.
func loadWithPlugin(t *testing.T, cluster *rigtest.HostCluster) {
	dir := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", rig.Root, "-o", dir, "./cmd/kubectl-guestcluster").CombinedOutput(); err != nil {
		t.Fatalf("build the plugin: %v\n%s", err, out)
	}
	noError(t, rigtest.SaveApp(filepath.Join(dir, "first.tar"), "first:dev", true))
	noError(t, rigtest.SaveApp(filepath.Join(dir, "client.tar"), "client:dev", false))
	load := func(script, want string) {
		out, err := rig.Exec(t.Context(), "", "sh", "-c", "cd $1; "+script+" 2>&1", "sh", dir, cluster.Lease.Namespace+"/"+cluster.Lease.Name)
		if t.Log(out); err != nil || !strings.Contains(out, want) {
			t.Fatalf("%s: want %q: %v", script, want, err)
		}
	}
	load("gzip -1 <first.tar | ./kubectl-guestcluster load $2 -", "Loaded docker.io/library/first:dev on 2 nodes\nSent ")
	checkNoHelpers(t, cluster)
	load("./kubectl-guestcluster load $2 client.tar", "Loaded docker.io/library/client:dev on 2 nodes\nSent no layers")
}

// checkNoHelpers allows for those of the Task, which may be running.
func checkNoHelpers(t *testing.T, cluster *rigtest.HostCluster) {
	noError(t, rigtest.Wait(t.Context(), "no helper pods", time.Minute, func(ctx context.Context) (bool, string, error) {
		pods, err := cluster.Kube.CoreV1().Pods("").List(ctx, metav1.ListOptions{LabelSelector: "guestcluster.opdev.io/load"})
		if err != nil {
			return false, "", err
		}
		return len(pods.Items) == 0, fmt.Sprint(len(pods.Items), " remain"), nil
	}))
}
