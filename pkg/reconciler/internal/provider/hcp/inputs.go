package hcp

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/inputs/secrets"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// mirrorKinds are what template.idmsRef may name, with the field that lists mirrors.
var mirrorKinds = []struct {
	kind, field string
	gvr         schema.GroupVersionResource
}{
	{"ImageDigestMirrorSet", "imageDigestMirrors", schema.GroupVersionResource{Group: "config.openshift.io", Version: "v1", Resource: "imagedigestmirrorsets"}},
	{"ImageContentSourcePolicy", "repositoryDigestMirrors", schema.GroupVersionResource{Group: "operator.openshift.io", Version: "v1alpha1", Resource: "imagecontentsourcepolicies"}},
}

// hostedInputs checks and reads what a hosted cluster is made from; nil when
// the identity Secret has its copies.
func (p *Provider) hostedInputs(ctx context.Context, i *v1alpha1.ClusterInstance) (resources.Inputs, error) {
	identity, err := index.FindSecret(ctx, p.Kube, i.Namespace, i.IdentitySecretName())
	if err != nil || identity != nil {
		return nil, err
	}
	if err := p.nameFree(ctx, i); err != nil {
		return nil, err
	}
	in := &resources.HostedInputs{}
	if in.PullSecret, err = p.PullSecret(ctx, i.Namespace, &i.Spec.Template); err != nil {
		return nil, err
	}
	key, err := p.nodeSSHKey(ctx, i.Namespace, i.Spec.Template.HCPWorkerSSHKeyRef)
	if err != nil {
		return nil, err
	}
	in.NodeSSHKey = key.Value
	in.Mirrors, err = p.mirrors(ctx, i)
	return in, err
}

// nameFree refuses the HostedCluster of somebody else, and the namespace:
// HyperShift would put the control plane into it, and delete it afterwards.
func (p *Provider) nameFree(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	hosted, err := p.seeHosted(ctx, i, topology.HostedClusters)
	if err != nil {
		return err
	}
	if hosted != nil && !resources.Owns(i, hosted) {
		return &kit.RefusedError{Reason: v1alpha1.ReasonForeignObject, Message: kit.Foreign("HostedCluster", i.Namespace, hosted.GetName()).Message}
	}
	name := i.ControlPlaneNamespace()
	_, err = p.Namespaces.Get(name)
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read namespace %s: %w", name, err)
	}
	return &kit.RefusedError{Reason: v1alpha1.ReasonForeignObject, Message: fmt.Sprintf(
		"namespace %s exists, and HyperShift would run the control plane in it: delete it if it is unused; the next instance gets another name", name)}
}

// nodeSSHKey reads and validates the SSH keys that a template names for the nodes, if it names any.
func (p *Provider) nodeSSHKey(ctx context.Context, namespace string, ref *v1alpha1.LocalReference) (secrets.Input, error) {
	if ref == nil {
		return secrets.Input{}, nil
	}
	in, err := p.ReadSecret(ctx, namespace, ref.Name, secrets.AuthorizedKeys)
	if err != nil || in.Problem == "" {
		return in, err
	}
	return in, &kit.RefusedError{Reason: v1alpha1.ReasonInvalidSSHKey, Message: fmt.Sprintf(
		"Secret %s/%s %s. %s", namespace, ref.Name, in.Problem,
		provider.SecretAdvice(namespace, ref.Name, guestcluster.NodeSSHKeyKey, "$HOME/.ssh/id_rsa.pub"))}
}

// referencedMirrors reads what template.idmsRef names: an object of either kind, or one of each.
func (p *Provider) referencedMirrors(ctx context.Context, i *v1alpha1.ClusterInstance) ([]plan.MirrorSet, error) {
	ref := i.Spec.Template.IDMSRef
	if ref == nil {
		return nil, nil
	}
	var sets []plan.MirrorSet
	for _, k := range mirrorKinds {
		object, err := p.Dynamic.Resource(k.gvr).Get(ctx, ref.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			continue // also where the kind is not served: a newer OpenShift drops the older
		}
		if err != nil {
			return nil, fmt.Errorf("read %s %s: %w", k.kind, ref.Name, err)
		}
		set := plan.MirrorSet{Kind: k.kind, Name: ref.Name}
		if set.Mirrors, err = mirrorsIn(object, k.field); err != nil {
			return nil, err
		}
		sets = append(sets, set)
	}
	if len(sets) == 0 {
		return nil, &kit.RefusedError{Reason: v1alpha1.ReasonInvalidMirrors, Message: fmt.Sprintf(
			"template.idmsRef names %s, but there is neither an ImageDigestMirrorSet nor an ImageContentSourcePolicy of that name: kubectl get imagedigestmirrorsets", ref.Name)}
	}
	return sets, nil
}

// mirrors merges template.imageMirrors, which are tried first, with template.idmsRef.
func (p *Provider) mirrors(ctx context.Context, i *v1alpha1.ClusterInstance) ([]byte, error) {
	sets, err := p.templateMirrors(ctx, i)
	if err != nil {
		return nil, err
	}
	referenced, err := p.referencedMirrors(ctx, i)
	if sets = append(sets, referenced...); err != nil || len(sets) == 0 {
		return nil, err
	}
	text, lost, err := plan.ImageContentSources(sets)
	if err != nil {
		return nil, &kit.RefusedError{Reason: v1alpha1.ReasonInvalidMirrors, Message: err.Error()}
	}
	if len(lost) > 0 {
		controller.GetEventRecorder(ctx).Eventf(i, corev1.EventTypeWarning, string(v1alpha1.ReasonMirrorPolicyLost),
			"hosted clusters do not support NeverContactSource: the cluster will also pull from %s when a mirror is unreachable", v1alpha1.Truncate(strings.Join(lost, ", "), 512))
	}
	return text, nil
}

func mirrorsIn(object *unstructured.Unstructured, field string) ([]plan.ImageMirrors, error) {
	list, _, _ := unstructured.NestedSlice(object.Object, "spec", field)
	text, err := json.Marshal(list)
	if err != nil {
		return nil, fmt.Errorf("encode %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	var mirrors []plan.ImageMirrors
	if err := json.Unmarshal(text, &mirrors); err != nil {
		return nil, fmt.Errorf("read %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return mirrors, nil
}
