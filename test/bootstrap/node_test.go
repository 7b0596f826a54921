//go:build e2e

package bootstrap

import (
	"fmt"
	"net"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/test/rig/controlplane"
	"opdev.io/guestcluster/test/rig/hosts"
)

// The command line of openshift/installer, data/data/bootstrap/files/usr/local/bin/bootkube.sh.template.
const (
	installerCommand = "/assets/cluster-bootstrap start --tear-down-early=false --asset-dir=/assets --required-pods="
	installerPods    = "openshift-kube-apiserver/kube-apiserver,openshift-kube-scheduler/openshift-kube-scheduler," +
		"openshift-kube-controller-manager/kube-controller-manager,openshift-cluster-version/cluster-version-operator"
)

const (
	secretsDir = "/etc/kubernetes/bootstrap-secrets"
	events     = "api/v1/namespaces/kube-system/events/"
	shell      = `set -eo pipefail
api() { curl -sS --fail-with-body --cacert /assets/tls/pki/ca.crt --cert /assets/tls/pki/admin.crt --key /assets/tls/pki/admin.key "https://localhost:6443/$1" "${@:2}"; }
await() { until eval "$1" &>/dev/null; do ((SECONDS < 300)); sleep 0.5; done; }
`
)

var operators = map[string]string{"kubeapiservers": "KubeAPIServer", "kubecontrollermanagers": "KubeControllerManager", "kubeschedulers": "KubeScheduler"}

type node struct {
	hosts.Host
	t *testing.T
}

func (n node) sh(script string) string {
	n.t.Helper()
	return output(n.t, n.Command(n.t.Context(), "bash", "-c", shell+script))
}

func (n node) want(script, want string) {
	n.t.Helper()
	if got := n.sh(script); got != want {
		n.t.Fatalf("%s: got %q, want %q", script, got, want)
	}
}

func staticPod(command []string, dir string) string {
	return object("v1", "Pod", "kube-system", "bootstrap-"+command[0], fmt.Sprintf(`spec:
  hostNetwork: true
  terminationGracePeriodSeconds: 2
  containers: [{name: main, image: IMAGE_%s, command: ['%s'], volumeMounts: [{name: host, mountPath: %[3]s}]}]
  volumes: [{name: host, hostPath: {path: %[3]s}}]`, command[0], strings.Join(command, "', '"), dir))
}

// nodeAssets has real etcd, kube-apiserver and CRDs. The required pods only run pause.
func nodeAssets(t *testing.T, host hosts.Host) string {
	dir := t.TempDir()
	api := controlplane.Plan{Dir: secretsDir, Address: "127.0.0.1", API: 6443, Etcd: 2379}
	assets := files{
		"mirror.crt": string(host.Lab.CA),
		"containerd.toml": hosts.ContainerdConfig + `[plugins."io.containerd.cri.v1.images".pinned_images]
sandbox = "IMAGE_pause"
[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc.options]
SystemdCgroup = true`,
		"etcd.yaml": staticPod([]string{"etcd", "--data-dir=/var/lib/etcd"}, "/var/lib/etcd"),
		"bootstrap-manifests/kube-apiserver-pod.yaml": staticPod(api.APIServerArgs(), secretsDir),
		"manifests/cluster-config.yaml":               clusterConfig("kube-system", 1),
	}
	for resource, kind := range operators {
		assets["manifests/0-"+resource+".yaml"] = object("operator.openshift.io/v1", kind, "", "cluster",
			"spec: {managementState: Managed}\nstatus: {nodeStatuses: [{nodeName: a}, {nodeName: b}, {nodeName: c}]}")
		assets["manifests/1-"+resource+".crd.yaml"] = operatorCRD(t, resource)
	}
	for pod := range strings.SplitSeq(installerPods, ",") {
		namespace, name, _ := strings.Cut(pod, "/")
		assets["manifests/"+name+".yaml"] = object("v1", "Pod", namespace, name+"-a",
			"spec: {nodeName: "+host.Name()+", hostNetwork: true, containers: [{name: main, image: IMAGE_pause}]}") +
			object("v1", "ServiceAccount", namespace, "default", "automountServiceAccountToken: false") + object("v1", "Namespace", "", namespace, "")
	}
	ids, err := controlplane.EnsureIdentities(dir+"/tls/pki", host.Name(), net.ParseIP(api.Address))
	must(t, err)
	for file, user := range map[string]string{"auth/kubeconfig-loopback": "admin", "auth/kubeconfig-kubelet": "node"} {
		config, err := ids.Kubeconfig(user, "https://localhost:6443")
		must(t, err)
		assets[file] = string(config)
	}
	assets.write(t, dir)
	build(t, dir)
	return dir
}

func newNode(t *testing.T) node {
	_, all := hosts.Fresh(t, 80)
	n := node{all[0], t}
	unpack := n.Command(t.Context(), "bash", "-c", "mkdir /assets && tar -xC /assets")
	unpack.Stdin = strings.NewReader(output(t, exec.Command("tar", "-cC", nodeAssets(t, n.Host), ".")))
	output(t, unpack)
	n.sh(fmt.Sprintf("MIRROR=%s REPOSITORY=%s KUBERNETES=%s CONTAINERD=%s RUNC=%s ARCH=%s\n%s", hosts.MirrorURL, hosts.ImageRepository,
		hosts.KubernetesVersion, hosts.ContainerdVersion, hosts.RuncVersion, runtime.GOARCH, read(t, "testdata/node.sh")))
	return n
}

// killAt starts the installer's command and kills it once it has printed a text.
func (n node) killAt(text string) {
	n.t.Helper()
	n.t.Log(n.sh(": >/run/bootstrap.log; " + installerCommand + installerPods + ` &>>/run/bootstrap.log &
		trap 'cat /run/bootstrap.log' EXIT; await "grep '` + text + `' /run/bootstrap.log"; kill -9 $!; wait $! || (($? == 137))`))
}

// install reports a revision on a node, as the operators would.
func (n node) install(index int) {
	for resource := range operators {
		path := "apis/operator.openshift.io/v1/" + resource + "/cluster/status"
		n.sh(fmt.Sprintf(`api %s -X PATCH -H Content-Type:application/json-patch+json -d '[{"op":"add","path":"/status/nodeStatuses/%d/currentRevision","value":1}]'`, path, index))
	}
}

func (n node) wantTornDown() {
	n.t.Helper()
	n.want("cd /etc/kubernetes; find . -type f | sort | xargs", "./bootstrap-state.json ./manifests/etcd.yaml")
	n.sh("await '! pgrep -x kube-apiserver'; pgrep -x etcd")
}

func TestInstallerCommandLine(t *testing.T) {
	n := newNode(t)
	defer func() {
		if t.Failed() {
			t.Log(n.sh("journalctl -n 30 -o cat -u kubelet -u containerd; tail /var/log/pods/*/*/*.log || true"))
		}
	}()
	t.Log("bootstrap in place:\n" + n.sh("timeout 300 "+installerCommand+" 2>&1"))
	n.wantTornDown()

	n.sh("sed -i 's/replicas: 1/replicas: 3/' /assets/manifests/cluster-config.yaml")
	n.killAt("Waiting for the temporary API server")
	n.want("cd "+secretsDir+"; stat -c %a . kubeconfig pki/ca.key ../manifests/kube-apiserver-pod.yaml | xargs", "700 600 600 600")
	server := n.sh("await 'api readyz'; pgrep -x kube-apiserver")
	n.sh("for name in success finished; do api " + events + "bootstrap-$name -X DELETE; done") // etcd kept those of the first bootstrap

	n.install(0)
	n.killAt("available on 1 of 2")
	n.want("pgrep -x kube-apiserver", server)
	n.want("api "+events+"bootstrap-success -o /dev/null -w '%{http_code}' || true", "404")

	n.install(1)
	began := time.Now()
	out := n.sh("timeout 300 " + installerCommand + installerPods + " 2>&1")
	t.Log(out)
	if took := time.Since(began); took < 30*time.Second || !strings.Contains(out, "Created event bootstrap-finished") {
		t.Errorf("ended after %s, want the delay of 30 s and bootstrap-finished", took)
	}
	n.wantTornDown()
}
