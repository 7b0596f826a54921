package fixupguest

import (
	"bytes"
	"context"
	"encoding/json"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/steps/guest"
)

// get reads an object or a list of the guest.
func get[T any](ctx context.Context, f *fixup, path string) (object T, err error) {
	err = f.within(ctx, func(api *guest.API) error { return api.Get(ctx, path, &object) })
	return object, err
}

// withSpec is an object of which only some fields of the spec matter.
type withSpec[S any] struct {
	metav1.TypeMeta `json:",inline"`
	named
	Spec S `json:"spec"`
}

// setSpec merges spec into an object unless it has those values. A missing
// object is created if kind is set.
func setSpec[S any](ctx context.Context, f *fixup, collection, name string, kind metav1.TypeMeta, spec S) error {
	wanted, err := json.Marshal(spec)
	if err != nil {
		return err
	}
	return f.within(ctx, func(api *guest.API) error {
		var seen withSpec[S]
		err := api.Get(ctx, collection+"/"+name, &seen)
		if apierrors.IsNotFound(err) && kind.Kind != "" {
			return api.Create(ctx, collection, withSpec[S]{kind, named{metav1.ObjectMeta{Name: name}}, spec})
		}
		if err != nil {
			return err
		}
		if present, err := json.Marshal(seen.Spec); err != nil || bytes.Equal(present, wanted) {
			return err
		}
		return api.Patch(ctx, collection+"/"+name, seen.ObjectMeta, map[string]any{"spec": spec})
	})
}

// setConfig sets one key of a ConfigMap in openshift-config.
func (f *fixup) setConfig(ctx context.Context, name, key string, value []byte) error {
	wanted := map[string]string{key: string(value)}
	return f.within(ctx, func(api *guest.API) error {
		var seen corev1.ConfigMap
		err := api.Get(ctx, configMaps+"/"+name, &seen)
		if apierrors.IsNotFound(err) {
			return api.Create(ctx, configMaps, &corev1.ConfigMap{
				APIVersion: "v1", Kind: "ConfigMap", Name: name, Data: wanted,
			})
		}
		if err != nil || seen.Data[key] == wanted[key] {
			return err
		}
		return api.Patch(ctx, configMaps+"/"+name, seen.ObjectMeta, map[string]any{"data": wanted})
	})
}

func (f *fixup) setTLSSecret(ctx context.Context, collection, name string, chain, key []byte) error {
	wanted := map[string][]byte{corev1.TLSCertKey: chain, corev1.TLSPrivateKeyKey: key}
	return f.within(ctx, func(api *guest.API) error {
		var seen corev1.Secret
		err := api.Get(ctx, collection+"/"+name, &seen)
		if apierrors.IsNotFound(err) {
			return api.Create(ctx, collection, &corev1.Secret{
				APIVersion: "v1", Kind: "Secret", Name: name, Type: corev1.SecretTypeTLS, Data: wanted,
			})
		}
		if err != nil || bytes.Equal(seen.Data[corev1.TLSCertKey], chain) && bytes.Equal(seen.Data[corev1.TLSPrivateKeyKey], key) {
			return err
		}
		return api.Patch(ctx, collection+"/"+name, seen.ObjectMeta, map[string]any{"data": wanted})
	})
}
