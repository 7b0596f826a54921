package fixupguest

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/fakeapi"
	"opdev.io/guestcluster/pkg/steps/guest/fakeguest"
	"opdev.io/guestcluster/pkg/steps/step"
)

func fullEgress(t testing.TB) egress.Config {
	return egress.Config{
		Proxy:     v1alpha1.Proxy{HTTPSProxy: "http://proxy.example.com:3128", NoProxy: ".corp.example.com"},
		TrustedCA: fakeguest.NewAuthority(t, "corporate").PEM,
		Mirrors:   []v1alpha1.ImageMirror{{Source: "quay.io", Mirrors: []v1alpha1.ImageLocation{"mirror.example.com/quay"}}},
	}
}

func writeEgress(t testing.TB, dir string, config egress.Config) {
	for key, value := range config.Data() {
		if err := os.WriteFile(filepath.Join(dir, key), value, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTheMachineConfigDaemonDoesNotRestoreTheBundleKey(t *testing.T) {
	b := newBench(t)
	b.guest.MCONever = true
	other := authorizedKeys + ".d/other"
	b.guest.SetFile(other, "ssh-ed25519 AAAA")
	if err := b.until("wait for the node's pull secret: started"); step.ExitCode(err) != step.ExitInterrupted {
		t.Fatal(err)
	}
	if b.guest.Accepts(b.guest.BootKey) || !b.guest.Accepts([]byte(b.identity(guestcluster.SSHPrivateKeyKey))) || b.guest.File(other) != "" {
		t.Error("the instance's key is not the only one")
	}
}

// The previous release wrote authorized_keys and deleted the ignition file.
func TestAGuestAndIdentityOfThePreviousRelease(t *testing.T) {
	b := newBench(t)
	for _, key := range []string{"ingress.crt", "ingress.key"} {
		if err := os.Remove(filepath.Join(b.dir, key)); err != nil {
			t.Fatal(err)
		}
	}
	id, err := readIdentity(b.dir)
	if err != nil {
		t.Fatal(err)
	}
	delete(b.guest.Files, ignitionKeys)
	b.guest.Files[authorizedKeys] = fakeguest.File{Content: id.authorized, Mode: "0600", Owner: "core"}
	b.run(0)
	b.converged()
	if said := strings.Join(b.guest.Said(), "\n"); strings.Contains(said, "ingress") || strings.Contains(said, "proxies") || strings.Contains(said, "mirrorsets") {
		t.Errorf("the step wrote what the identity does not have:\n%s", said)
	}
}

func TestStateFromBeforeThisBootIsNotReady(t *testing.T) {
	const certificates = "/etc/kubernetes/static-pod-resources/"
	for _, row := range []struct{ stale, phase, text string }{
		{certificates + "kube-scheduler-certs/secrets/kube-scheduler-client-cert-key/tls.crt", "renew the certificates", "scheduler"},
		{certificates + "kube-controller-manager-certs/secrets/kube-controller-manager-client-cert-key/tls.crt", "renew the certificates", "controller manager"},
		{certificates + "kube-apiserver-certs/secrets/internal-loadbalancer-serving-certkey/tls.crt", "renew the certificates", "internal"},
		{"kube-node-lease", "wait for the node", "Lease"},
		{"/etc/mco/proxy.env", "wait for the machine config", "proxy"},
		{"/etc/containers/registries.conf", "wait for the machine config", "mirrors"},
		{"/etc/pki/ca-trust/source/anchors/openshift-config-user-ca-bundle.crt", "wait for the machine config", "trusted CA"},
		{"machineconfigpools", "wait for the machine config", "rendered-1"},
		{"on-disk state", "wait for the machine config", "unexpected on-disk state"},
		{"machineconfigs", "wait for the machine config", "SSH key"},
		{"kubeapiservers", "wait for the external name", "revision 8"},
		{"default-ingress-cert", "wait for the ingress certificate", "ingress operator"},
		{"idp-0", "wait for the users", "authentication operator"},
		{"pods", "wait for the pods", "openshift-network-operator/network-operator"},
		{"apiservices", "wait for the operators", "v1.route.openshift.io"},
	} {
		t.Run(row.text, func(t *testing.T) {
			t.Parallel()
			b := newBench(t)
			if b.guest.Stale = row.stale; row.phase == "wait for the machine config" {
				writeEgress(t, b.dir, fullEgress(t))
			}
			b.timesOut(row.phase, row.text)
		})
	}
}

func TestEgressSurvivesTheReboot(t *testing.T) {
	b := newBench(t)
	writeEgress(t, b.dir, fullEgress(t))
	b.run(0)
	b.converged()
	if got := b.guest.File("/etc/mco/proxy.env"); !strings.Contains(got, "NO_PROXY=.corp.example.com,.testing,"+fakeguest.Address) {
		t.Errorf("proxy.env: %q", got)
	}
	b.guest.Forget()
	b.run(0)
	for _, line := range b.guest.Said() {
		if strings.HasPrefix(line, "PATCH") || strings.HasPrefix(line, "POST") {
			t.Errorf("the second run did %q", line)
		}
	}
}

func TestNamesResolveAfterALaterReboot(t *testing.T) {
	b := newBench(t)
	b.run(0)
	if !b.guest.Reboot() {
		t.Error("dnsmasq stays down, so the kubelet cannot resolve api-int.crc.testing")
	}
}

func TestATrustedCAAloneSetsNoProxy(t *testing.T) {
	b := newBench(t)
	writeEgress(t, b.dir, egress.Config{TrustedCA: fullEgress(t).TrustedCA})
	b.run(0)
	if got := b.text("/apis/config.openshift.io/v1/proxies/cluster"); !strings.Contains(got, `"spec":{"trustedCA":{"name":"user-ca-bundle"}}`) {
		t.Errorf("proxy/cluster: %s", got)
	}
}

func TestTheNodeTrustsTheRegistryRoute(t *testing.T) {
	b := newBench(t)
	b.run(0)
	var seen corev1.ConfigMap
	b.guest.API.Get(fakeguest.Config+"configmaps/registry-certs", &seen)
	if seen.Data["default-route-openshift-image-registry.apps-crc.testing"] != b.identity(guestcluster.ServingCAKey) {
		t.Errorf("registry-certs: %q", seen.Data)
	}
}

func TestTheNodeJoinsAfterAllWrites(t *testing.T) {
	b := newBench(t)
	f := b.fixer()
	f.Poll = time.Second // as in the step, which then leaves a minute for the writes
	b.check(f.Run(t.Context()), 0)
	said := b.guest.Said()
	if slices.Index(said, "PATCH "+fakeguest.CSRs+"csr-1/approval") < slices.Index(said, "PATCH "+fakeguest.AdminCA) {
		t.Errorf("a request was approved before the last write: %q", said)
	}
}

func TestAWriteThatNeedsTheNodeDoesNotDeadlock(t *testing.T) {
	b := newBench(t)
	b.guest.API.Before(func(w http.ResponseWriter, r *http.Request) bool {
		refuse := r.Method == http.MethodPost && !b.guest.Approved("csr-3")
		if refuse {
			fakeapi.Refuse(w, http.StatusInternalServerError, "failed calling webhook")
		}
		return refuse
	})
	b.run(0)
	if !strings.Contains(b.out.String(), "failed calling webhook") {
		t.Error("no write was refused")
	}
}

// crc-org/snc, createdisk.sh, quotes the value.
func TestTheNodeAddressMayBeQuoted(t *testing.T) {
	b := newBench(t)
	b.guest.SetFile(nodeIPConf, "[Service]\nEnvironment=KUBELET_NODE_IP=\"192.168.126.12\"\n")
	_ = b.until("configure dnsmasq: done")
	if got := b.guest.File(dnsmasqConf); !strings.Contains(got, "/crc.crc.testing/192.168.126.12\n") {
		t.Errorf("dnsmasq: %s", got)
	}
}

// A list of items would hide the optional keys from the step.
func TestTheTaskMountsTheWholeIdentity(t *testing.T) {
	raw, err := os.ReadFile("../../../tasks/fix-up-guest.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var task struct {
		Spec struct{ Volumes []corev1.Volume }
	}
	if err := yaml.Unmarshal(raw, &task); err != nil {
		t.Fatal(err)
	}
	if items := task.Spec.Volumes[0].Secret.Items; len(items) > 0 {
		t.Errorf("the Task mounts only %v", items)
	}
}

func TestAnAvailableButDegradedOperatorIsOnlyPrinted(t *testing.T) {
	b := newBench(t)
	b.guest.Stale = "clusteroperators/console"
	b.run(0)
	if strings.Count(b.out.String(), "operator console is Available but Degraded: Fake") != 1 {
		t.Errorf("the operator is not printed exactly once:\n%s", b.out)
	}
}
