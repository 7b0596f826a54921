//go:build e2e

package logins

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	// privateImage exists only on the mirror, below the path that the examples have.
	privateImage = "docker.io/company/app:1"
	// refusedByRegistry is in the registry's log for a wrong password, and not for a missing one.
	refusedByRegistry = "authentication failure"
	refusedByProxy    = "Proxy Authentication Required"
)

// world is a rig in which the servers run.
type world struct {
	*servers
	rig *rigtest.Rig
	lab *hosts.Lab
}

func TestLogins(t *testing.T) {
	rig, err := rigtest.Connect()
	must(t, err)
	lab, err := hosts.Connect()
	must(t, err)
	w := world{rig: rig, lab: lab, servers: &servers{
		name: hosts.DownloadServer, address: hosts.GatewayIPv4, dial: lab.Dial, dir: unpack(t),
		enter: []string{"--chdir", rig.Root, rig.Program(), "exec", "--"},
	}}
	w.start(t)
	w.fillRegistry(t)

	for _, recipe := range []struct {
		name string
		test func(t *testing.T, password string)
	}{
		{"pod mirror", w.podMirror}, {"pod proxy", w.podProxy},
		{"host mirror", w.hostMirror}, {"bundle proxy", w.bundleProxy},
	} {
		t.Run(recipe.name+" with a wrong password", func(t *testing.T) { recipe.test(t, wrongPassword) })
		t.Run(recipe.name, func(t *testing.T) { recipe.test(t, rightPassword) })
	}
}

// fillRegistry copies BusyBox as privateImage, and the images of kubeadm, from the rig's registry.
func (w world) fillRegistry(t *testing.T) {
	options := w.client(t.Context(), w.lab.CA)
	copyImage := func(from, to string) {
		source, err := name.ParseReference(from)
		must(t, err)
		target, err := name.ParseReference(to)
		must(t, err)
		image, err := remote.Image(source, options...)
		must(t, err)
		must(t, remote.Write(target, image, options...))
	}
	copyImage(hosts.WorkloadImage, strings.Replace(privateImage, "docker.io", w.registry()+"/hub", 1))
	for _, image := range strings.Fields("kube-apiserver kube-controller-manager kube-scheduler kube-proxy coredns etcd pause") {
		repository, err := name.NewRepository(hosts.ImageRepository + "/" + image)
		must(t, err)
		tags, err := remote.List(repository, options...)
		must(t, err)
		for _, tag := range tags {
			copyImage(repository.Tag(tag).Name(), w.registry()+"/k8s/"+image+":"+tag)
		}
	}
}

// useExample gives a pool the template of a file in examples/, and applies the objects before that file's pool.
// It replaces only the namespace, the servers and the login.
func (w world) useExample(t *testing.T, pool *rigtest.ExamplePool, file, password string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(w.rig.Root, "examples", file))
	must(t, err)
	const placeholder = "USER:PASSWORD"
	login := user + ":" + password
	documents := strings.Split(strings.NewReplacer(
		"namespace: "+rigtest.PodExampleNamespace, "namespace: "+pool.Namespace,
		"mirror.example.com:5000", w.registry(), "proxy.example.com:3128", w.proxy(), "10.20.0.5", w.address,
		placeholder, login, encode(placeholder), encode(login),
	).Replace(string(text)), "\n---\n")
	last := len(documents) - 1
	for _, document := range documents[:last] {
		must(t, w.rig.ApplyText(t.Context(), "", document))
	}
	var example v1alpha1.ClusterPool
	must(t, yaml.UnmarshalStrict([]byte(documents[last]), &example))
	pool.Pool.Spec.Template, pool.Pool.Spec.MinSize = example.Spec.Template, 0
}

func encode(login string) string { return base64.StdEncoding.EncodeToString([]byte(login)) }

func (w world) kubectl(t *testing.T, namespace string, args ...string) string {
	t.Helper()
	out, err := w.rig.Exec(t.Context(), "", append([]string{"kubectl", "--namespace", namespace}, args...)...)
	must(t, err)
	return out
}

// createCA stores the registry's CA under the name that the examples have.
func (w world) createCA(t *testing.T, namespace string) {
	t.Helper()
	w.kubectl(t, namespace, "create", "configmap", "company-ca", "--from-literal=ca.crt="+string(w.ca))
}

// checkHidden fails if a text has a password, as it is or in a header.
func checkHidden(t *testing.T, what, text, password string) {
	t.Helper()
	if strings.Contains(text, password) || strings.Contains(text, encode(user+":"+password)) {
		t.Errorf("%s has the password", what)
	}
}

// checkOnlySecretsHave searches all other objects of the management cluster for a password.
func (w world) checkOnlySecretsHave(t *testing.T, password string) {
	t.Helper()
	objects, err := w.rig.EverythingButSecrets(t.Context())
	must(t, err)
	for object, text := range objects {
		checkHidden(t, object, text, password)
	}
}
