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
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/passwordlog"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// These replace credentials in a recording. The server's URL follows redactedKubeconfig,
// and on further lines the kubeconfig without its credentials and CAs.
const (
	redacted           = "redacted"
	redactedKubeconfig = "redacted kubeconfig of "
)

// Password is the SSH password of a scenario. Redaction leaves it as it is, so the digest in a recorded password log stays valid.
const Password = redacted

// publicKeys are the keys of Secrets that hold no credential.
var publicKeys = []string{
	guestcluster.OCPVersionKey, guestcluster.RunUIDKey, guestcluster.VMIUIDKey, guestcluster.HostedClusterUIDKey,
	hostjob.ProvisionKey, "sshUser", passwordlog.Key, hostedcluster.CatalogsKey,
}

// rigTrust are the ConfigMaps that the rig fills with its machine's CAs and its signing key. They are not recorded.
var rigTrust = []string{"trusted-ca", "trusted-keys"}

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

// objects leaves out the pods that no controller reads: all but running steps and nodes.
func (n Namespace) objects() []unstructured.Unstructured {
	namespace, err := n.Client.Resource(corev1.SchemeGroupVersion.WithResource("namespaces")).Get(n.T.Context(), n.Name, metav1.GetOptions{})
	n.must(err)
	all := []unstructured.Unstructured{*namespace}
	for _, k := range kinds {
		all = append(all, n.list(k)...)
	}
	return slices.DeleteFunc(all, func(o unstructured.Unstructured) bool {
		runningStep := o.GetLabels()["tekton.dev/taskRun"] != "" && n.field(&o, "{.status.phase}") == string(corev1.PodRunning)
		unreadPod := o.GetKind() == "Pod" && !runningStep && o.GetLabels()[guestcluster.NodeLabel] == ""
		return managedByKubernetes(&o) || unreadPod || slices.Contains(rigTrust, o.GetName())
	})
}

// redact leaves the Secret of an ended lease as it is, because it has no credentials and steps read its kubeconfig.
func (n Namespace) redact(secret *unstructured.Unstructured) {
	if secret.GetAnnotations()[guestcluster.EndedLeaseAnnotation] != "" {
		return
	}
	n.editSecret(secret, func(key string, value []byte) []byte {
		if slices.Contains(publicKeys, key) {
			return value
		}
		if config, err := clientcmd.RESTConfigFromKubeConfig(value); err == nil {
			return append([]byte(redactedKubeconfig+config.Host+"\n"), n.withCredentials(value, nil, &clientcmdapi.AuthInfo{})...)
		}
		return []byte(redacted)
	})
}

// withCredentials replaces the CA of every cluster and all users of a kubeconfig.
func (n Namespace) withCredentials(kubeconfig, ca []byte, user *clientcmdapi.AuthInfo) []byte {
	config, err := clientcmd.Load(kubeconfig)
	n.must(err)
	for _, cluster := range config.Clusters {
		cluster.CertificateAuthorityData = ca
	}
	for name := range config.AuthInfos {
		config.AuthInfos[name] = user
	}
	text, err := clientcmd.Write(*config)
	n.must(err)
	return text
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
