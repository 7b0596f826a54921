package provider

import (
	"context"
	"fmt"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/inputs/manifests"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/runs"
)

// MaxJobSize is the room for a job and the trusted CA in the identity Secret, beside its keys and certificates.
const MaxJobSize = corev1.MaxSecretSize - 16<<10

// decodingManifests lets only one worker decode manifests at a time, which bounds the peak memory.
var decodingManifests sync.Mutex

// Manifests reads and checks the manifests of a kubeadm cluster. A problem starts with the name of its field in t.
func (b *Base) Manifests(ctx context.Context, namespace string, t *v1alpha1.HostTemplate) (files map[string]string, problem string, err error) {
	const noNetwork = "cni is None and the manifests hold no objects: add a pod network to the ConfigMap of manifestsRef"
	needed := t.CNI == v1alpha1.HostCNINone
	if t.ManifestsRef == nil {
		if needed {
			problem = noNetwork
		}
		return nil, problem, nil
	}
	name := t.ManifestsRef.Name
	configMap, err := b.Kube.CoreV1().ConfigMaps(namespace).Get(ctx, name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return nil, fmt.Sprintf("manifestsRef: ConfigMap %[2]s does not exist: kubectl create configmap -n %[1]s %[2]s --from-file=FOLDER", namespace, name), nil
	case err != nil:
		return nil, "", fmt.Errorf("read ConfigMap %s: %w", name, err)
	}
	decodingManifests.Lock()
	defer decodingManifests.Unlock()
	files, objects, err := manifests.Read(configMap)
	if err == nil {
		err = manifests.Check(objects, t)
	}
	switch {
	case err != nil:
		return nil, "manifestsRef: " + runs.Redact(err.Error()), nil
	case needed && len(objects) == 0:
		return nil, noNetwork, nil
	}
	return files, "", nil
}
