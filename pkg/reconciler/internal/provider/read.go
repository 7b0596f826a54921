package provider

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/inputs/secrets"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// Get returns an object that the instance is made of: what a watch saw if that is
// enough, else what a live GET shows; nil when there is none.
func (b *Base) Get(ctx context.Context, i *v1alpha1.ClusterInstance, gvr schema.GroupVersionResource, name string, enough func(*unstructured.Unstructured) bool) (*unstructured.Unstructured, error) {
	if seen := b.Cached(gvr, i.Namespace, name); seen != nil && enough(seen) {
		return seen, nil
	}
	return b.GetLive(ctx, i, gvr, name)
}

// GetLive returns what a GET shows, or nil when there is none. An API that is away
// is waited for.
func (b *Base) GetLive(ctx context.Context, i *v1alpha1.ClusterInstance, gvr schema.GroupVersionResource, name string) (*unstructured.Unstructured, error) {
	live, err := b.Dynamic.Resource(gvr).Namespace(i.Namespace).Get(ctx, name, metav1.GetOptions{})
	switch {
	case catalog.NotServed(err):
		missing := &catalog.VirtualizationError{Type: i.Spec.Type, API: gvr.GroupVersion().String()}
		return nil, &kit.WaitError{Reason: missing.Reason(), After: kit.RetryInterval, Message: missing.Error()}
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read %s %s: %w", gvr.Resource, name, err)
	}
	return live, nil
}

// Active says whether an object is the instance's and stays.
func Active(i *v1alpha1.ClusterInstance, object *unstructured.Unstructured) bool {
	return resources.Owns(i, object) && object.GetDeletionTimestamp() == nil
}

// ConditionText is the text of a condition that has the status; nothing in any other:
// Unknown is what HyperShift says while its operator starts.
func ConditionText(object *unstructured.Unstructured, kind string, status metav1.ConditionStatus) string {
	list, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
	for _, item := range list {
		c, ok := item.(map[string]any)
		if !ok || c["type"] != kind || c["status"] != string(status) {
			continue
		}
		text, _ := c["message"].(string)
		if text == "" {
			text, _ = c["reason"].(string)
		}
		return v1alpha1.Truncate(text, 512)
	}
	return ""
}

// PullSecret reads and validates the pull secret that the template names, or returns a placeholder if it needs none.
func (b *Base) PullSecret(ctx context.Context, namespace string, t *v1alpha1.ClusterTemplate) ([]byte, error) {
	if !t.NeedsPullSecret() {
		return []byte(placeholderPullSecret), nil
	}
	name := t.PullSecretName()
	in, err := b.ReadSecret(ctx, namespace, name, secrets.PullSecret)
	if err != nil || in.Problem == "" {
		return in.Value, err
	}
	return nil, &kit.RefusedError{Reason: v1alpha1.ReasonInvalidPullSecret, Message: fmt.Sprintf(
		"Secret %s/%s %s. Download one from console.redhat.com/openshift/install/pull-secret. %s",
		namespace, name, in.Problem, SecretAdvice(namespace, name, guestcluster.DockerConfigKey, "./pull-secret.json"))}
}

// SecretAdvice says how to store a file in a Secret without losing the Secret's other keys.
func SecretAdvice(namespace, name, key, file string) string {
	return fmt.Sprintf("If the Secret exists, kubectl guestcluster check -n %[1]s prints a patch for it. "+
		"Otherwise run: kubectl -n %[1]s create secret generic %s --from-file=%s=%s", namespace, name, key, file)
}

// placeholderPullSecret names no real registry. OKD's images are public, but its operators need a well-formed
// pull secret, so crc gives it one too (OkdPullSecret in pkg/crc/constants).
const placeholderPullSecret = `{"auths":{"fake":{"auth":"bm9uZTpub25l"}}}`

// ReadSecret reads a Secret with one of the parsers of package secrets.
func (b *Base) ReadSecret(ctx context.Context, namespace, name string, parse func(*corev1.Secret) secrets.Input) (secrets.Input, error) {
	secret, err := index.FindSecret(ctx, b.Kube, namespace, name)
	return parse(secret), err
}
