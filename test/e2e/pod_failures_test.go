//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/images"
	"opdev.io/guestcluster/test/rig/nodeimage"
	"opdev.io/guestcluster/test/rigtest"
)

// The time runs from the creation of the pool. No case gets as far as kubeadm.
func TestPodFailuresAreNamed(t *testing.T) {
	type change = func(*testing.T, *rigtest.PodPool)
	image := func(name string) change {
		return func(_ *testing.T, p *rigtest.PodPool) { p.Pool.Spec.Template.Pod.Image = name }
	}
	memory := func(size string) change {
		return func(_ *testing.T, p *rigtest.PodPool) { p.Pool.Spec.Template.Memory = new(resource.MustParse(size)) }
	}
	for name, tt := range map[string]struct {
		change change
		reason v1alpha1.Reason
		says   string
	}{
		"no SCC admits the nodes":        {withoutSCC, v1alpha1.ReasonPrivilegedPodsRefused, "security context constraint"},
		"the image is not a node image":  {image(nodeimage.Workload), v1alpha1.ReasonInvalidNodeImage, "/usr/local/bin/entrypoint"},
		"the image has no shell":         {image(confine.NodeIP + ":5000/pause:latest"), v1alpha1.ReasonInvalidNodeImage, "/bin/sh"},
		"no machine has enough memory":   {memory("10Ti"), v1alpha1.ReasonRunBlocked, "Insufficient memory"},
		"inotify instances are too few":  {withFewInotifyInstances, "", "fs.inotify.max_user_instances"},
		"the Service range is the outer": {func(_ *testing.T, p *rigtest.PodPool) { p.Pool.Spec.Template.Pod.ServiceCIDR = "10.96.0.0/12" }, "", "set another serviceCIDR"},
	} {
		t.Run(name, func(t *testing.T) {
			pool := podPool(t, "pod-failure-"+rand.String(5), 0)
			pool.Pool.Spec.WarmSpares = 1
			tt.change(t, pool)
			start := time.Now()
			noError(t, pool.CreatePool(t.Context()))
			noError(t, rigtest.Wait(t.Context(), "the cause", 30*time.Second, func(ctx context.Context) (bool, string, error) {
				causes, err := poolCauses(ctx, pool)
				for _, cause := range causes {
					if strings.Contains(cause, string(tt.reason)+": ") && strings.Contains(cause, tt.says) {
						t.Logf("after %.1f s: %s", time.Since(start).Seconds(), cause)
						return true, "", nil
					}
				}
				return false, strings.Join(causes, "\n"), err
			}))
		})
	}
}

// poolCauses returns "reason: message" of all that the pool's status says.
func poolCauses(ctx context.Context, p *rigtest.PodPool) (causes []string, err error) {
	pool, err := rig.Guest.GuestclusterV1alpha1().ClusterPools(p.Namespace).Get(ctx, p.Pool.Name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	if f := pool.Status.LastFailure; f != nil {
		causes = append(causes, fmt.Sprintf("%s: %s", f.Reason, f.Message))
	}
	for _, c := range pool.Status.Conditions {
		causes = append(causes, fmt.Sprintf("%s: %s", c.Reason, c.Message))
	}
	return causes, nil
}

func withoutSCC(t *testing.T, p *rigtest.PodPool) {
	noError(t, rig.Kube.RbacV1().RoleBindings(p.Namespace).Delete(t.Context(), "guestcluster-node-scc", metav1.DeleteOptions{}))
}

func withFewInotifyInstances(t *testing.T, p *rigtest.PodPool) {
	builder, err := builds.New()
	noError(t, err)
	node, err := nodeimage.Ensure(t.Context(), builder)
	noError(t, err)
	variant, err := images.Spec{
		Base: node, Config: v1.Config{Env: []string{"BASH_ENV=/few-inotify.sh"}}, Files: map[string]string{"/few-inotify.sh": "testdata/few-inotify.sh"},
	}.Build()
	noError(t, err)
	digest, err := variant.Digest()
	noError(t, err)
	name := confine.NodeIP + ":5000/" + nodeimage.Repository + "@" + digest.String()
	noError(t, images.Client{Dial: p.Lab.Dial}.Push(t.Context(), variant, name))
	p.Pool.Spec.Template.Pod.Image = name
}
