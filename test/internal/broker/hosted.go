package broker

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/runs"
	"opdev.io/guestcluster/pkg/steps/createhostedcluster"
	"opdev.io/guestcluster/pkg/steps/createnodepool"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/test/internal/server"
)

// Resources of HyperShift.
var (
	HostedGVR   = schema.GroupVersionResource{Group: "hypershift.openshift.io", Version: "v1beta1", Resource: "hostedclusters"}
	NodePoolGVR = schema.GroupVersionResource{Group: "hypershift.openshift.io", Version: "v1beta1", Resource: "nodepools"}
)

const hyperShiftFinalizer = "hypershift.openshift.io/finalizer"

// HyperShift plays the operator for the HostedClusters of one namespace: the
// control plane's namespace and the admin kubeconfig come and go with them.
type HyperShift struct {
	server    *server.Server
	guests    *Guests
	namespace string

	mu   sync.Mutex
	hung bool
}

// StartHyperShift stops with the test.
func StartHyperShift(t testing.TB, s *server.Server, guests *Guests, namespace string) *HyperShift {
	t.Helper()
	h := &HyperShift{server: s, guests: guests, namespace: namespace}
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	client := s.Dynamic.Resource(HostedGVR).Namespace(namespace)
	go Follow(ctx, client.List, client.Watch, func(object runtime.Object, gone bool) {
		cluster, ok := object.(*unstructured.Unstructured)
		if !ok || gone {
			return
		}
		step := h.make
		if cluster.GetDeletionTimestamp() != nil {
			step = h.destroy
		}
		if err := step(ctx, cluster); err != nil && ctx.Err() == nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
			t.Logf("stand-in for HyperShift, %s: %v", cluster.GetName(), err)
		}
	})
	return h
}

// Hang makes deletions wait for ever, or go on.
func (h *HyperShift) Hang(hung bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.hung = hung
}

func (h *HyperShift) hangs() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hung
}

func (h *HyperShift) make(ctx context.Context, cluster *unstructured.Unstructured) error {
	client := h.server.Dynamic.Resource(HostedGVR).Namespace(h.namespace)
	if len(cluster.GetFinalizers()) == 0 {
		cluster = cluster.DeepCopy()
		cluster.SetFinalizers([]string{hyperShiftFinalizer})
		if _, err := client.Update(ctx, cluster, metav1.UpdateOptions{}); err != nil {
			return err
		}
	}
	_, err := h.server.Kube.CoreV1().Namespaces().Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: h.controlPlane(cluster)}}, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return err
	}
	_, err = h.server.Kube.CoreV1().Secrets(h.namespace).Create(ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: AdminKubeconfig(cluster.GetName()), OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(cluster, cluster.GroupVersionKind())}},
		Data:       map[string][]byte{guestcluster.KubeconfigKey: h.guests.Kubeconfig("https://" + hostOf(cluster))},
	}, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}

// destroy waits for the namespace (openshift/hypershift, hostedcluster_controller.go, delete).
// It also checks our own promise that the pull secret outlives the cluster.
func (h *HyperShift) destroy(ctx context.Context, cluster *unstructured.Unstructured) error {
	name, _, _ := unstructured.NestedString(cluster.Object, "spec", "pullSecret", "name")
	if _, err := h.server.Kube.CoreV1().Secrets(h.namespace).Get(ctx, name, metav1.GetOptions{}); err != nil {
		return fmt.Errorf("pull secret: %v: deleted before its HostedCluster", err)
	}
	namespaces := h.server.Kube.CoreV1().Namespaces()
	if err := namespaces.Delete(ctx, h.controlPlane(cluster), metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		return err
	}
	err := wait.PollUntilContextTimeout(ctx, reconnect, Patience, true, func(ctx context.Context) (bool, error) {
		_, err := namespaces.Get(ctx, h.controlPlane(cluster), metav1.GetOptions{})
		return apierrors.IsNotFound(err) && !h.hangs(), nil
	})
	if err != nil {
		return err
	}
	live, err := h.server.Dynamic.Resource(HostedGVR).Namespace(h.namespace).Get(ctx, cluster.GetName(), metav1.GetOptions{})
	if err != nil {
		return err
	}
	live.SetFinalizers(nil)
	_, err = h.server.Dynamic.Resource(HostedGVR).Namespace(h.namespace).Update(ctx, live, metav1.UpdateOptions{})
	return err
}

func (h *HyperShift) controlPlane(cluster *unstructured.Unstructured) string {
	return h.namespace + "-" + cluster.GetName()
}

// AdminKubeconfig is the name of the Secret that HyperShift fills.
func AdminKubeconfig(cluster string) string { return cluster + "-admin-kubeconfig" }

// hostedKeys makes the guest of a run of provision-hcp with the steps' own
// builders, and returns what the steps add to the kubeconfig Secret.
func (p *Provisioner) hostedKeys(ctx context.Context, run *pipelinev1.PipelineRun) (map[string][]byte, error) {
	name := param(run, runs.ParamHostedCluster)
	cluster := createhostedcluster.Options{
		Owner:         kube.Owner{Name: param(run, runs.ParamInstance), Namespace: run.Namespace, UID: types.UID(param(run, runs.ParamInstanceUID))},
		HostedCluster: name, ReleaseImage: param(run, runs.ParamReleaseImage), APIHost: param(run, runs.ParamAPIHost),
		ServingSecret: param(run, runs.ParamServingSecret), IdentitySecret: param(run, runs.ParamIdentitySecret),
		AvailabilityPolicy: param(run, runs.ParamAvailabilityPolicy), ClusterNetwork: "10.132.0.0/14", ServiceNetwork: "172.31.0.0/16",
	}
	replicas, err := strconv.ParseUint(param(run, runs.ParamReplicas), 10, 16)
	if err != nil {
		return nil, err
	}
	nodes := createnodepool.Options{
		Owner: cluster.Owner, HostedCluster: name, ReleaseImage: cluster.ReleaseImage,
		Replicas: uint(replicas), Memory: param(run, runs.ParamMemory), Cores: 4, RootVolumeSize: param(run, runs.ParamRootVolumeSize), Arch: param(run, runs.ParamArch),
	}
	made, err := p.adoptTyped(ctx, HostedGVR, cluster.Build(nil))
	if err != nil {
		return nil, fmt.Errorf("make HostedCluster: %w", err)
	}
	if _, err := p.adoptTyped(ctx, NodePoolGVR, nodes.Build()); err != nil {
		return nil, fmt.Errorf("make NodePool: %w", err)
	}
	err = wait.PollUntilContextTimeout(ctx, reconnect, Patience, true, func(ctx context.Context) (bool, error) {
		_, err := p.server.Kube.CoreV1().Secrets(run.Namespace).Get(ctx, AdminKubeconfig(name), metav1.GetOptions{})
		return err == nil, nil
	})
	return map[string][]byte{guestcluster.HostedClusterUIDKey: []byte(made.GetUID())}, err
}

// hostOf is the host that the API server has a certificate for.
func hostOf(cluster *unstructured.Unstructured) string {
	list, _, _ := unstructured.NestedSlice(cluster.Object, "spec", "configuration", "apiServer", "servingCerts", "namedCertificates")
	for _, item := range list {
		if names, _, _ := unstructured.NestedStringSlice(item.(map[string]any), "names"); len(names) > 0 {
			return names[0]
		}
	}
	return ""
}

func (p *Provisioner) adoptTyped(ctx context.Context, gvr schema.GroupVersionResource, object any) (*unstructured.Unstructured, error) {
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if err != nil {
		return nil, err
	}
	delete(content, "status")
	return adopt(ctx, p.server, gvr, &unstructured.Unstructured{Object: content})
}
