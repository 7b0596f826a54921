//go:build integration && linux

package cli

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// untilInput is a command that runs until it reads its exit status.
const untilInput = ` -- sh -c 'echo started; read status; exit $status'`

func TestRunGivesTheCommandACluster(t *testing.T) {
	w := working(t)
	hub := w.read("hub")
	p := w.shell(`kubectl guestcluster run --pool `+w.namespace+`/p --ttl 2d --labels team=a sh -ec '
		kubectl config set-context --current --namespace=other >&2
		kubectl get --raw /version; echo
		stat -c %a $KUBECONFIG ${KUBECONFIG%/*}
		read line; echo $line $GUESTCLUSTER_NAMESPACE/$GUESTCLUSTER_LEASE $(cat $KUBEADMIN_PASSWORD_FILE)
		exit 7'`).start().send("input\n").exits(7, "Bound to", "Released lease")
	t.Log(p.stderr.String())

	lease := w.allLeases()[0]
	want := fmt.Sprintf("{\"gitVersion\": \"v1.32.5\"}\n600\n700\ninput %s/%s %s\n", w.namespace, lease.Name, broker.Password)
	if got := p.stdout.String(); got != want {
		t.Errorf("stdout is %q, want %q", got, want)
	}
	if spec := lease.Spec; !spec.Release || *spec.TTL != *hours(48) || spec.HeartbeatTimeout.Duration.Duration != 4*time.Minute || lease.Labels["team"] != "a" {
		t.Errorf("lease has spec %+v and labels %v", spec, lease.Labels)
	}
	if left, _ := filepath.Glob(w.dir + "/guestcluster-*"); len(left) > 0 || w.read("hub") != hub {
		t.Errorf("credentials were left in %v, or the user's kubeconfig changed", left)
	}
	w.write("no-interpreter", "text", 0o755)
	w.run("run --pool p --hold-on-failure 1h -- ./no-interpreter", 126, "exec format error")
	w.run("run --pool p -- sh -c 'kill -9 $$'", 137)
	w.run("run --pool typo -- true", 125, "PoolNotFound")
	w.expectNoLiveLease()
}

func TestMistakesCreateNoLease(t *testing.T) {
	t.Parallel()
	noSecrets := shared.Namespace(t, nil)
	w := newWorld(t)
	w.grant(noSecrets, "guestcluster-lessee")
	for _, tt := range []struct {
		args   string
		status int
		want   string
	}{
		{"run --pool p", 125, "the command is missing"},
		{"run --pool p --no-in-cluster-config true -- false", 125, "write --FLAG=true"},
		{"run -- true", 125, "--pool is missing"},
		{"run --pool tier=small -- true", 125, "by their labels with --selector"},
		{"run --pool p --selector a=b -- true", 125, "both set"},
		{"run --selector a:b -- true", 125, "not a label selector"},
		{"run --pool a/b --pool-namespace c -- true", 125, "--pool has a namespace"},
		{"run --pol p -- true", 125, "See 'kubectl guestcluster run --help'"},
		{"run --pool a/b/c -- true", 125, "NAMESPACE/NAME"},
		{"run --pool p --ttl 2 -- true", 125, "such as 90m"},
		{"run --pool p --priority -1 -- true", 125, "spec.priority"},
		{"run --pool p --name Not/Valid -- true", 125, "metadata.name"},
		{"run --pool p --labels guestcluster.opdev.io/pool=x -- true", 125, "reserved"},
		{"run --pool p --heartbeat-timeout 1s -- true", 125, "at least 10s"},
		{"run --pool p --diagnostics hub/x -- true", 125, "not a directory"},
		{"run --pool p --diagnostics-max-size 64m -- true", 125, "64Mi"},
		{"run --pool p -- no-such-program", 127, "not found"},
		{"run --pool p -- ./missing.sh", 127, "no such file"},
		{"run --pool p -- ./hub", 126, "permission denied"},
		{"run --pool p -n default -- true", 125, "ClusterRole guestcluster-lessee\n"},
		{"run --pool p -n " + noSecrets + " -- true", 125, "ClusterRole guestcluster-lessee-kubeconfig"},
		{"acquire --pool p --file new -n " + noSecrets, 1, "ClusterRole guestcluster-lessee-kubeconfig"},
		{"acquire --pool p --file hub", 1, "did not write"},
		{"acquire --pool p --file .", 1, "not a regular file"},
		{"acquire --pool p --file missing/config", 1, "cannot write missing/config"},
		{"acquire --pool p -o wide", 1, "json or yaml"},
		{"acquire p", 1, "--pool"},
		{"kubeconfig", 1, "one lease"},
		{"extend typo --by 1h", 1, "typo not found: check its name and namespace"},
		{"extend typo", 1, "--by DURATION or --ttl DURATION"},
		{"extend typo --by 1h --ttl 2h", 1, "--by DURATION or --ttl DURATION"},
		{"release typo", 1, "typo not found: check its name and namespace"},
		{"release ..", 1, "not a name"},
		{"release typo --ignore-not-found", 0, ""},
		{"aquire", 1, "Did you mean"},
	} {
		if p := w.run(tt.args, tt.status, tt.want); strings.Contains(p.output(), "Created lease") {
			t.Errorf("%s created a lease", tt.args)
		}
	}
}

func TestWaitingInTheQueue(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withPool(broker.Act{Hang: true}, nil)
	first := w.plugin("run --pool p -- true").onTerminal().start().prints("\rWaiting for").prints("position 1 of 1")
	w.plugin("acquire --pool p").start().prints("position 2 of 2").signal(syscall.SIGTERM).exits(143, "Released lease")
	const reuse = "create it again"
	if text := w.run("run --pool p --acquire-timeout 1s -- true", 125, "AcquireTimeout").output(); strings.Contains(text, reuse) {
		t.Errorf("a generated name is never reused:\n%s", text)
	}
	w.run("run --pool p --name mine --acquire-timeout 1s -- true", 125, "AcquireTimeout", reuse)

	deleted := w.plugin("acquire --pool p --name deleted").start().prints("position")
	w.run("kubeconfig deleted", 1, "has no cluster yet")
	w.must(w.leases.Delete(t.Context(), "deleted", metav1.DeleteOptions{}))
	deleted.exits(1, "deleted")
	first.send("\x03").exits(130)
	w.expectNoLiveLease()
}

func TestProgressNamesTheRunningTask(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.grant(w.namespace, "cluster-admin")
	p := w.withPool(broker.Act{Hang: true}, nil).plugin("acquire --pool p").start()
	instance := broker.Await(t, shared.Guest.GuestclusterV1alpha1().ClusterInstances(w.namespace), "p-0", func(i *v1alpha1.ClusterInstance, _ bool) string {
		return unless(i.Status.Run != nil, "no run")
	})
	_, err := shared.Tekton.TektonV1().TaskRuns(w.namespace).Create(t.Context(), &pipelinev1.TaskRun{ObjectMeta: metav1.ObjectMeta{
		Name: "task", Labels: map[string]string{"tekton.dev/pipelineRun": instance.Status.Run.Name, "tekton.dev/pipelineTask": "boot"},
	}}, metav1.CreateOptions{})
	w.must(err)
	p.prints("/p-0: task boot\n").signal(syscall.SIGINT).exits(130)
}
