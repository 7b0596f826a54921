package stored

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// These replace credentials in a recording. The server's URL follows redactedKubeconfig.
const (
	redacted           = "redacted"
	redactedKubeconfig = "redacted kubeconfig of "
)

// publicKeys are the keys of Secrets that hold no credential.
var publicKeys = []string{guestcluster.OCPVersionKey, guestcluster.RunUIDKey, hostjob.ProvisionKey, "sshUser"}

// Record writes the current time, then the namespaces and their objects, as one JSON value per line.
func Record(file string, namespaces ...Namespace) {
	var text bytes.Buffer
	first, encoder := namespaces[0], json.NewEncoder(&text)
	first.T.Helper()
	first.must(encoder.Encode(metav1.NewTime(time.Now())))
	for _, n := range namespaces {
		for _, o := range n.objects() {
			o.SetManagedFields(nil)
			o.SetResourceVersion("")
			unstructured.RemoveNestedField(o.Object, "metadata", "annotations", corev1.LastAppliedConfigAnnotation)
			if o.GetKind() == "Secret" {
				n.redact(&o)
			}
			n.must(encoder.Encode(o.Object))
		}
	}
	first.must(os.MkdirAll(filepath.Dir(file), 0o755))
	first.must(os.WriteFile(file, text.Bytes(), 0o644))
}

// objects leaves out the pods of finished steps and of guests, which no controller reads.
func (n Namespace) objects() []unstructured.Unstructured {
	namespace, err := n.Client.Resource(corev1.SchemeGroupVersion.WithResource("namespaces")).Get(n.T.Context(), n.Name, metav1.GetOptions{})
	n.must(err)
	all := []unstructured.Unstructured{*namespace}
	for _, k := range kinds {
		all = append(all, n.list(k)...)
	}
	return slices.DeleteFunc(all, func(o unstructured.Unstructured) bool {
		runningStep := o.GetLabels()["tekton.dev/taskRun"] != "" && n.field(&o, "{.status.phase}") == string(corev1.PodRunning)
		return managedByKubernetes(&o) || (o.GetKind() == "Pod" && !runningStep)
	})
}

func (n Namespace) redact(secret *unstructured.Unstructured) {
	n.editSecret(secret, func(key string, value []byte) []byte {
		if slices.Contains(publicKeys, key) {
			return value
		}
		if config, err := clientcmd.RESTConfigFromKubeConfig(value); err == nil {
			return []byte(redactedKubeconfig + config.Host)
		}
		return []byte(redacted)
	})
}

func (n Namespace) editSecret(secret *unstructured.Unstructured, edit func(key string, value []byte) []byte) {
	data, _, err := unstructured.NestedStringMap(secret.Object, "data")
	n.must(err)
	for key, encoded := range data {
		value, err := base64.StdEncoding.DecodeString(encoded)
		n.must(err)
		n.must(unstructured.SetNestedField(secret.Object, base64.StdEncoding.EncodeToString(edit(key, value)), "data", key))
	}
}
