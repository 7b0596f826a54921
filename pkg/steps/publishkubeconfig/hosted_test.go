package publishkubeconfig

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt/hosted"
)

const (
	clusterPath  = "/apis/hypershift.openshift.io/v1beta1/namespaces/clusters/hostedclusters/gc-demo"
	adminPath    = "/api/v1/namespaces/clusters/secrets/gc-demo-admin-kubeconfig"
	passwordPath = "/api/v1/namespaces/clusters/secrets/gc-demo-kubeadmin-password"
)

// hostedBench moves the admin's credentials from the identity to where
// HyperShift keeps them, and returns its kubeconfig.
func hostedBench(t *testing.T) (*bench, []byte) {
	b := newBench(t, http.HandlerFunc(kubernetes))
	b.secret("demo-0")
	clients, err := hosted.NewClients(b.api.Config(), "clusters")
	if err != nil {
		t.Fatal(err)
	}
	b.step.Clusters, b.step.HostedCluster = clients.Clusters, "gc-demo"
	id := &identity{servingCA: []byte("another CA")}
	for key, into := range map[string]*[]byte{guestcluster.AdminCertKey: &id.adminCert, guestcluster.AdminKeyKey: &id.adminKey} {
		if *into, err = os.ReadFile(filepath.Join(b.dir, key)); err != nil {
			t.Fatal(err)
		}
	}
	raw, err := id.kubeconfig("https://10.0.0.9:6443")
	if err != nil {
		t.Fatal(err)
	}
	b.api.Put(adminPath, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "gc-demo-admin-kubeconfig"}, Data: map[string][]byte{"kubeconfig": raw}})
	b.api.Put(passwordPath, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "gc-demo-kubeadmin-password"}, Data: map[string][]byte{"password": []byte("abcde-fghij")}})
	b.api.Put(clusterPath, &hyperv1.HostedCluster{
		ObjectMeta: metav1.ObjectMeta{Name: "gc-demo", UID: "hc-1", OwnerReferences: []metav1.OwnerReference{{
			APIVersion: "guestcluster.opdev.io/v1alpha1", Kind: "ClusterInstance", Name: "demo-0", UID: "u",
		}}},
		Status: hyperv1.HostedClusterStatus{
			KubeConfig:        &corev1.LocalObjectReference{Name: "gc-demo-admin-kubeconfig"},
			KubeadminPassword: &corev1.LocalObjectReference{Name: "gc-demo-kubeadmin-password"},
		},
	})
	return b, raw
}

// forget removes a file of the identity.
func (b *bench) forget(key string) {
	if err := os.Remove(filepath.Join(b.dir, key)); err != nil {
		b.Fatal(err)
	}
}

func TestAHostedClusterNamesTheAdminsCredentials(t *testing.T) {
	b, _ := hostedBench(t)
	key, err := os.ReadFile(filepath.Join(b.dir, guestcluster.AdminKeyKey))
	if err != nil {
		t.Fatal(err)
	}
	b.forget(guestcluster.AdminCertKey)
	b.forget(guestcluster.AdminKeyKey)
	if err := b.step.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	got := &corev1.Secret{}
	b.api.Get(secretPath, got)
	for name, want := range map[string]string{
		guestcluster.KubeadminPasswordKey: "abcde-fghij", guestcluster.HostedClusterUIDKey: "hc-1", guestcluster.OCPVersionKey: "1.36.3",
	} {
		if string(got.Data[name]) != want {
			t.Errorf("%s is %q, want %q", name, got.Data[name], want)
		}
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(got.Data[guestcluster.KubeconfigKey])
	if err != nil || config.Host != "https://"+host+":443" || string(config.KeyData) != string(key) || string(config.CAData) == "another CA" {
		t.Errorf("kubeconfig: server %s, %v", config.Host, err)
	}
	if strings.Contains(b.out.String(), "PRIVATE") || strings.Contains(b.out.String(), "abcde") {
		t.Error("credentials in the output")
	}
}

func TestWhatHyperShiftHasNotMadeIsWaitedFor(t *testing.T) {
	for name, tc := range map[string]struct {
		path, patch, text string
	}{
		"no kubeconfig is named":   {clusterPath, "status: {kubeconfig: null}", "names no kubeconfig yet"},
		"the Secret is empty":      {adminPath, "data: {kubeconfig: null}", "gc-demo-admin-kubeconfig has no kubeconfig yet"},
		"the password is missing":  {passwordPath, "data: {password: null}", "gc-demo-kubeadmin-password has no kubeadmin password yet"},
		"it is no kubeconfig":      {adminPath, "data: {kubeconfig: W10=}", "the kubeconfig cannot be parsed"},
		"there are no credentials": {adminPath, "data: {kubeconfig: e30=}", "the kubeconfig has no current context"},
	} {
		t.Run(name, func(t *testing.T) {
			b, _ := hostedBench(t)
			b.api.Merge(tc.path, tc.patch)
			b.timesOut(tc.text)
		})
	}
}

func TestAClusterWithoutKubeadminHasNoPassword(t *testing.T) {
	b, _ := hostedBench(t)
	b.api.Merge(clusterPath, "status: {kubeadminPassword: null}")
	b.run(0, "")
	got := &corev1.Secret{}
	if b.api.Get(secretPath, got); len(got.Data[guestcluster.KubeadminPasswordKey]) > 0 {
		t.Error("a password was published")
	}
}

// The old credentials are refused, so that the new ones must be read.
func TestCredentialsThatChangeMeanwhileAreReadAgain(t *testing.T) {
	b, raw := hostedBench(t)
	stale := &identity{}
	stale.adminCert, stale.adminKey = b.selfSigned("earlier")
	old, err := stale.kubeconfig("https://10.0.0.9:6443")
	if err != nil {
		t.Fatal(err)
	}
	put := func(kubeconfig []byte) {
		patch, err := json.Marshal(map[string]any{"data": map[string][]byte{"kubeconfig": kubeconfig}})
		if err != nil {
			t.Fatal(err)
		}
		b.api.Merge(adminPath, string(patch))
	}
	put(old)
	reads := 0
	b.api.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == adminPath {
			if reads++; reads == 3 {
				put(raw)
			}
		}
		return false
	})
	b.run(0, "")
	got := &corev1.Secret{}
	b.api.Get(secretPath, got)
	config, err := clientcmd.RESTConfigFromKubeConfig(got.Data[guestcluster.KubeconfigKey])
	if cert, _, _, _ := credentials(raw); err != nil || !bytes.Equal(config.CertData, cert) {
		t.Errorf("published other credentials: %v", err)
	}
}

func TestAnothersHostedClusterIsRefused(t *testing.T) {
	b, _ := hostedBench(t)
	b.api.Merge(clusterPath, "metadata: {ownerReferences: null}")
	b.run(step.ExitUser, "HostedCluster clusters/gc-demo is not owned by ClusterInstance demo-0")
	b.api.Remove(clusterPath)
	b.run(step.ExitUser, "read HostedCluster")
}

func TestALastingFaultOfTheHostedClusterEndsTheWait(t *testing.T) {
	b, _ := hostedBench(t)
	b.api.Merge(clusterPath, "status: {kubeconfig: null, conditions: [{type: ValidReleaseImage, status: 'True'}, "+
		"{type: ReconciliationSucceeded, status: 'False', reason: ReconciliationError, message: secrets is forbidden}]}")
	now := time.Unix(1e9, 0)
	b.step.now = func() time.Time {
		now = now.Add(time.Minute)
		return now
	}
	err := b.step.Run(t.Context())
	if step.ExitCode(err) != step.ExitInfra || !strings.Contains(err.Error(), "secrets is forbidden") {
		t.Errorf("got %v", err)
	}
}
