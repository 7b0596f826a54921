//go:build integration

package stored

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"encoding/pem"
	"io"
	"net/http"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/internal/broker"
)

const (
	// rigDomain is the ingress domain in the recordings.
	rigDomain = "apps.rig.test"
	// pullSecret opens nothing. The hashes in the recordings were computed from it.
	pullSecret = `{"auths":{"quay.io":{"auth":"cmlnOm9wZW5zLW5vdGhpbmc="}}}`
)

var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d`)

// restore stores a recording's objects as if they had been recorded just now, with
// credentials for the simulated guests. It returns the namespaces: that of the pools, that of CI, and any others.
func restore(t *testing.T, file string, guests *broker.Guests) []Namespace {
	n := Namespace{T: t, Client: shared.Dynamic, Patience: broker.Patience}
	text, err := os.ReadFile(file)
	n.must(err)
	header, objects, _ := strings.Cut(string(text), "\n")
	var recorded metav1.Time
	n.must(json.Unmarshal([]byte(header), &recorded))
	var namespaces []Namespace
	for line := range strings.Lines(n.shiftTimes(objects, time.Since(recorded.Time))) {
		o := &unstructured.Unstructured{}
		n.must(o.UnmarshalJSON([]byte(strings.ReplaceAll(line, rigDomain, broker.Domain))))
		switch o.GetKind() {
		case "Namespace":
			n.Name = o.GetName()
			namespaces = append(namespaces, n)
		case "VirtualMachine", "VirtualMachineInstance", "DataVolume", "NodePool":
			o.SetFinalizers(nil) // their controllers do not run here
		case "Secret":
			if owners := o.GetOwnerReferences(); len(owners) > 0 && owners[0].Kind == "HostedCluster" {
				continue // broker.HyperShift writes one with the guest's new credentials
			}
			n.editSecret(o, func(key string, value []byte) []byte {
				if o.GetName() == "mirror-login" {
					return []byte(mirrorLogin)
				}
				return n.credential(key, string(value), guests)
			})
		}
		n.store(o)
		if o.GetKind() != "Namespace" {
			n.Await(o.GetKind()+"/"+o.GetName(), "{.metadata.uid}", string(o.GetUID()))
		}
	}
	return namespaces
}

func (n Namespace) shiftTimes(text string, by time.Duration) string {
	const layout = "2006-01-02T15:04:05"
	return timestamp.ReplaceAllStringFunc(text, func(old string) string {
		parsed, err := time.Parse(layout, old)
		n.must(err)
		return parsed.Add(by).Format(layout)
	})
}

func (n Namespace) credential(key, value string, guests *broker.Guests) []byte {
	value = strings.ReplaceAll(value, rigDomain, broker.Domain)
	if rest, ok := strings.CutPrefix(value, redactedKubeconfig); ok {
		return n.kubeconfig(rest, guests)
	}
	if key == guestcluster.DockerConfigKey {
		return []byte(pullSecret)
	}
	if key == "sshKey" || key == guestcluster.BootKeyKey {
		block, err := ssh.MarshalPrivateKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), "")
		n.must(err)
		return pem.EncodeToMemory(block)
	}
	return []byte(value)
}

// kubeconfig adds credentials to a redacted one. The recordings of 8c29f05 have only its server.
func (n Namespace) kubeconfig(redacted string, guests *broker.Guests) []byte {
	endpoint, recorded, _ := strings.Cut(redacted, "\n")
	working := guests.Kubeconfig(strings.TrimSuffix(endpoint, ":443")) // the token names the host of a request
	if recorded == "" {
		return working
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(working)
	n.must(err)
	return n.withCredentials([]byte(recorded), config.CAData, &clientcmdapi.AuthInfo{Token: config.BearerToken})
}

// store writes to the test's etcd. The API server would assign a new UID, from which the names of an object's children are derived.
func (n Namespace) store(o *unstructured.Unstructured) {
	value, err := o.MarshalJSON()
	n.must(err)
	body, err := json.Marshal(map[string][]byte{"key": []byte(etcdKey(o)), "value": value})
	n.must(err)
	response, err := http.Post(shared.Etcd+"/v3/kv/put", "application/json", bytes.NewReader(body))
	n.must(err)
	defer response.Body.Close()
	if answer, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusOK {
		n.T.Fatalf("store %s: %s: %s", etcdKey(o), response.Status, answer)
	}
}

func etcdKey(o *unstructured.Unstructured) string {
	prefix := "namespaces"
	switch gvk := o.GroupVersionKind(); {
	case gvk.Kind == "Namespace":
	case gvk.Kind == "Service":
		prefix = "services/specs"
	case gvk.Group == "" || strings.HasSuffix(gvk.Group, ".k8s.io"):
		prefix = findKind(gvk.Kind).resource
	default:
		prefix = gvk.Group + "/" + findKind(gvk.Kind).resource
	}
	return path.Join("/registry", prefix, o.GetNamespace(), o.GetName())
}
