package rigtest

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rig/nodeimage"
)

// PodExampleNamespace is the namespace of examples/pod.
const PodExampleNamespace = "pod-clusters"

// ExampleApp is the line of examples/image-pipeline.yaml that names the user's image. RigApp replaces it.
const (
	ExampleApp = "value: docker.io/library/busybox:1.37"
	RigApp     = "value: " + nodeimage.Workload + "\n    - {name: plain-http, value: 'true'}"
)

// PodPool is examples/pod without a spare. Callers may edit Pool before it is created.
type PodPool struct{ ExamplePool }

// PodPool reads the example and substitutes the namespace and the number of workers. It creates nothing.
func (r *Rig) PodPool(namespace string, workers int32) (*PodPool, error) {
	p := &PodPool{ExamplePool{Namespace: namespace, Lab: &hosts.Lab{State: confine.State(r.state)}, Timeout: 5 * time.Minute, rig: r, folder: "pod", original: PodExampleNamespace}}
	if err := p.decode("pool.yaml", &p.Pool); err != nil {
		return nil, err
	}
	spec := &p.Pool.Spec
	spec.MinSize, spec.WarmSpares, spec.MaxConcurrent, spec.Template.Pod.Workers = 0, 0, 1, workers
	spec.Template.Pod.Image = nodeimage.Name // The example of an earlier release names an image that the rig lacks.
	return p, nil
}

// CreateNamespace deletes what an earlier run left, and creates a namespace in which the type is enabled.
// Call Stop even if it fails.
func (p *PodPool) CreateNamespace(ctx context.Context) error {
	text, err := p.example("namespace.yaml")
	if err := errors.Join(err, p.Stop(ctx)); err != nil {
		return err
	}
	if err := waitDeleted(ctx, p.rig.Kube.CoreV1().Namespaces(), p.Namespace); err != nil {
		return err
	}
	return p.rig.ApplyText(ctx, "", text)
}

// TrustDownloads lets the nodes pull from hosts.DownloadServer. Call it before the pool is created.
func (p *PodPool) TrustDownloads(ctx context.Context) error {
	ca, err := os.ReadFile(p.Lab.State.Path("pki", "ca.crt"))
	if err != nil {
		return err
	}
	bundle := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "rig-ca"}, Data: map[string]string{"ca-bundle.crt": string(ca)}}
	p.Pool.Spec.Template.TrustedCARef = &v1alpha1.LocalReference{Name: bundle.Name}
	_, err = p.rig.Kube.CoreV1().ConfigMaps(p.Namespace).Create(ctx, bundle, metav1.CreateOptions{})
	return err
}

// Stop deletes the pool, its leases and its namespace. It also works after ctx is cancelled.
func (p *PodPool) Stop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), p.Timeout)
	defer cancel()
	return errors.Join(p.DeletePool(ctx), ignoreNotFound(p.rig.Kube.CoreV1().Namespaces().Delete(ctx, p.Namespace, metav1.DeleteOptions{})))
}

// NodePods returns the node pods in the pool's namespace, in the order of their names.
func (p *PodPool) NodePods(ctx context.Context) ([]corev1.Pod, error) {
	pods, err := p.rig.Kube.CoreV1().Pods(p.Namespace).List(ctx, metav1.ListOptions{LabelSelector: guestcluster.NodeLabel})
	if err != nil {
		return nil, err
	}
	return pods.Items, nil
}

// Cgroups returns the machine's cgroups of a node pod.
func (p *PodPool) Cgroups(node corev1.Pod) []string {
	return p.Lab.State.Cgroups("kubepods/*/pod" + string(node.UID))
}

// OnNode runs a bash script in a node pod, and returns its output without surrounding space.
func (p *PodPool) OnNode(ctx context.Context, pod, script string) (string, error) {
	out, err := p.rig.Exec(ctx, "", "kubectl", "exec", "--namespace", p.Namespace, pod, "--", "bash", "-euc", script)
	return strings.TrimSpace(out), err
}

// WaitGone waits until no object belongs to an instance.
func (p *PodPool) WaitGone(ctx context.Context, instance types.UID) error {
	return Wait(ctx, "deletion of the instance's objects", p.Timeout, func(ctx context.Context) (bool, string, error) {
		if pods, err := p.NodePods(ctx); err != nil || len(pods) > 0 {
			return false, "node pods exist", err
		}
		left, err := p.rig.OwnedBy(ctx, p.Namespace, instance)
		return err == nil && len(left) == 0, "left: " + strings.Join(left, ", "), err
	})
}
