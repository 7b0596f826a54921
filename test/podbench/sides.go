package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/internal/timeline"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	workers = 2
	app     = "app:dev"
	// awaitDNS resolves a Service's name on a node, through the address of the cluster's DNS Service.
	awaitDNS = `printf 'nameserver 198.19.0.10\noptions timeout:1 attempts:1\n' >/run/probe.conf
		timeout 120 unshare --mount sh -ec 'mount --bind /run/probe.conf /etc/resolv.conf
			until getent ahostsv4 kubernetes.default.svc.cluster.local.; do sleep 0.1; done'`
	runPod = "kubectl run app --image=" + app + " --image-pull-policy=Never -- sleep 1000 && kubectl wait pod/app --for=condition=Ready --timeout=2m"
	// settle is the time for which a pool is left alone before it counts as warm.
	settle = 5 * time.Second
)

//go:embed baseline.sh
var baselineScript string

type bench struct {
	rounds               int
	withBaseline, events bool

	rig      *rigtest.Rig
	pool     *rigtest.PodPool
	archive  string
	timeline timeline.Timeline
	// cold has Guestcluster's span until DNS works, for each round.
	cold []timeline.Span
}

func (b *bench) baseline(ctx context.Context) (dns, pod float64, err error) {
	var manifests strings.Builder
	for n := range workers + 1 {
		node := corev1.Pod{
			TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"},
			ObjectMeta: metav1.ObjectMeta{Name: "node-" + strconv.Itoa(n)},
			Spec:       podnode.Spec(podjob.New(&b.pool.Pool.Spec.Template), n),
		}
		node.Spec.ServiceAccountName = guestcluster.NodeServiceAccount
		if err := json.NewEncoder(&manifests).Encode(node); err != nil {
			return 0, 0, err
		}
	}
	script := func(stdin string, args ...string) error {
		_, err := b.rig.Exec(ctx, stdin, append([]string{"bash", "-c", baselineScript, "baseline.sh", b.pool.Namespace}, args...)...)
		return err
	}
	start := time.Now()
	if err := script(manifests.String(), "create"); err != nil {
		return 0, 0, err
	}
	if _, err := b.pool.OnNode(ctx, "node-"+strconv.Itoa(workers), awaitDNS); err != nil {
		return 0, 0, err
	}
	dns = time.Since(start).Seconds()
	err = script("", "run", b.archive, runPod)
	return dns, time.Since(start).Seconds(), errors.Join(err, b.deletePods(ctx))
}

func (b *bench) product(ctx context.Context) (dns, pod float64, err error) {
	spec := &b.pool.Pool.Spec
	spec.WarmSpares, spec.MaxSize, spec.AllowedNamespaces = 1, 1, nil
	recording, stop := context.WithCancel(ctx)
	defer stop()
	if err := b.timeline.Record(recording, b.rig, b.pool.Namespace); err != nil {
		return 0, 0, err
	}
	start := time.Now()
	if err := b.pool.CreatePool(ctx); err != nil {
		return 0, 0, err
	}
	if err := b.pool.WaitSpare(ctx); err != nil {
		return 0, 0, err
	}
	nodes, err := b.pool.NodePods(ctx)
	if err != nil {
		return 0, 0, err
	}
	if _, err := b.pool.OnNode(ctx, nodes[workers].Name, awaitDNS); err != nil {
		return 0, 0, err
	}
	cold := timeline.Span{Start: start, End: time.Now()}
	b.cold = append(b.cold, cold)
	if b.events {
		b.timeline.PrintEvents(os.Stdout, cold)
	}

	step.Pause(ctx, settle)
	start = time.Now()
	_, err = b.rig.Exec(ctx, "", filepath.Join(b.rig.Root, "bin", "kubectl-guestcluster"), "run",
		"--namespace", b.pool.Namespace, "--pool", b.pool.Pool.Name, "--load", b.archive, "--", "sh", "-c", runPod)
	return cold.Seconds(), time.Since(start).Seconds(), errors.Join(err, b.pool.DeletePool(ctx), b.deletePods(ctx))
}

// deletePods waits until the pods of one side no longer compete with the other.
func (b *bench) deletePods(ctx context.Context) error {
	_, err := b.rig.Exec(ctx, "", "kubectl", "delete", "pods", "--all", "--namespace", b.pool.Namespace, "--timeout=2m")
	return err
}
