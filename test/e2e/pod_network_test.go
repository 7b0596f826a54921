//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// networkPrelude precedes the scripts that run on a node. Only the control plane has the kubeconfig.
const networkPrelude = `export KUBECONFIG=/etc/kubernetes/admin.conf
get() { curl --silent --noproxy '*' --max-time 3 "http://$1" || echo blocked; }
call() { kubectl exec "$1" -- sh -c 'timeout 3 wget -qO- "http://$0" 2>/dev/null || echo blocked' "$2"; }
`

// networkWorld has the pods of testdata/pod-network.yaml.
type networkWorld struct {
	podWorld
	// pod and service are the server's addresses, with the port.
	pod, service string
}

// The outer network is routed, so it would drop what bypasses the tunnel.
func TestPodNetwork(t *testing.T) {
	ctx := t.Context()
	w := &networkWorld{podWorld: podWorld{PodPool: podPool(t, "pod-network", 1)}}
	template := &w.Pool.Spec.Template
	template.Exposure = &v1alpha1.Exposure{Type: v1alpha1.ExposureNodePort}
	template.Pod.RuntimeClassName, template.Pod.NetworkPolicies, template.Pod.Storage = "routed", v1alpha1.NetworkPoliciesEnforce, v1alpha1.StorageNone
	noError(t, rig.ApplyText(ctx, "", routedRuntime))
	noError(t, w.CreatePool(ctx))
	var err error
	w.HostCluster, err = w.Acquire(ctx, "network")
	noError(t, err)
	if w.nodes, err = w.NodePods(ctx); err != nil || len(w.nodes) != 2 {
		t.Fatalf("%d node pods: %v", len(w.nodes), err)
	}
	w.startPods(t)

	t.Run("a client can ignore tls-server-name", w.needsNoServerName)
	t.Run("node names resolve", w.resolvesNodes)
	t.Run("host ports and node ports answer on a node", w.servesPorts)
	t.Run("NetworkPolicies are enforced", w.enforcesPolicies)
	t.Run("node names outlast another Corefile", w.keepsNodeNames)
}

func (w *networkWorld) sh(t *testing.T, node int, script string) string {
	t.Helper()
	return w.onNode(t, node, networkPrelude+script)
}

// prints waits until a script on a node prints these words.
func (w *networkWorld) prints(t *testing.T, node int, want, script string) {
	t.Helper()
	noError(t, rigtest.Wait(t.Context(), want+" from "+script, 45*time.Second, func(ctx context.Context) (bool, string, error) {
		out, err := w.OnNode(ctx, w.nodes[node].Name, networkPrelude+script)
		return err == nil && strings.Join(strings.Fields(out), " ") == want, fmt.Sprint(out, " ", err), nil
	}))
}

// startPods uses the BusyBox that the node image has for its StorageClass.
func (w *networkWorld) startPods(t *testing.T) {
	text, err := os.ReadFile("testdata/pod-network.yaml")
	noError(t, err)
	image := w.sh(t, 0, "ctr --namespace k8s.io images list --quiet | grep local-path-helper:")
	w.sh(t, 0, "kubectl apply -f - <<'EOF'\n"+strings.ReplaceAll(string(text), "IMAGE", image)+"EOF\nkubectl wait --for=condition=Ready --timeout=2m pods --all")
	w.pod = w.sh(t, 0, "kubectl get pod server -o jsonpath={.status.podIP}") + ":8080"
	w.service = w.sh(t, 0, "kubectl get service server -o jsonpath={.spec.clusterIP}") + ":8080"
}

func (w *networkWorld) needsNoServerName(t *testing.T) {
	config, err := clientcmd.RESTConfigFromKubeConfig(w.Kubeconfig)
	noError(t, err)
	nodePort := strings.TrimPrefix(config.Host, "https://")
	config.ServerName = ""
	config.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return w.Lab.Dial(ctx, network, nodePort)
	}
	// The last two are those of a forwarded port.
	for _, server := range []string{nodePort, "127.0.0.1:8443", "localhost:8443"} {
		config.Host = "https://" + server
		client, err := kubernetes.NewForConfig(config)
		noError(t, err)
		if _, err := client.CoreV1().Nodes().List(t.Context(), metav1.ListOptions{}); err != nil {
			t.Error(err)
		}
	}
}

func (w *networkWorld) resolvesNodes(t *testing.T) {
	for node, from := range w.nodes {
		for _, to := range w.nodes {
			name, address := to.Spec.Hostname, to.Status.PodIP
			if got := w.sh(t, node, "getent hosts "+name+" || true"); !strings.HasPrefix(got, address+" ") {
				t.Errorf("on node %s, %s is %q, want %s", from.Spec.Hostname, name, got, address)
			}
			if got := w.sh(t, 0, "kubectl exec on-"+from.Spec.Hostname+" -- ping -c 1 "+name+" 2>&1 || true"); !strings.Contains(got, "("+address+")") {
				t.Errorf("in a pod on %s, %s is not %s: %s", from.Spec.Hostname, name, address, got)
			}
		}
	}
}

func (w *networkWorld) servesPorts(t *testing.T) {
	for node, pod := range w.nodes {
		w.prints(t, node, "hello hello", "get 127.0.0.1:30080; get "+pod.Status.PodIP+":30080")
	}
	worker := w.nodes[1].Status.PodIP
	w.prints(t, 1, "hello hello", "get 127.0.0.1:8081; get "+worker+":8081")
	w.prints(t, 0, "hello hello hello", "get "+worker+":8081; get "+worker+":30080; call on-control-plane "+worker+":8081")
}

func (w *networkWorld) policy(t *testing.T, name, spec string) {
	t.Helper()
	w.sh(t, 0, "kubectl apply -f - <<<'kind: NetworkPolicy\napiVersion: networking.k8s.io/v1\nmetadata: {name: "+name+"}\nspec: {"+spec+"}'")
}

func (w *networkWorld) enforcesPolicies(t *testing.T) {
	const server, open, closed = "podSelector: {matchLabels: {app: server}}, ", "hello hello hello hello", "blocked blocked blocked blocked"
	clients := fmt.Sprintf("for pod in on-control-plane on-worker-1; do call $pod %s; call $pod %s; done", w.pod, w.service)
	// The API server calls a webhook at its Service, and proxies to a pod's own address.
	apiServer := "get " + w.service + "; kubectl get --request-timeout=3s --raw /api/v1/namespaces/default/pods/server:8080/proxy/ 2>/dev/null || echo blocked"
	if left := w.sh(t, 0, "kubectl get networkpolicies --all-namespaces -o name"); left != "" {
		t.Errorf("a new cluster has %s", left)
	}
	w.prints(t, 0, open, clients)

	w.policy(t, "friends", server+"ingress: [{from: [{podSelector: {matchLabels: {role: friend}}}]}]")
	w.prints(t, 0, closed, clients)
	w.prints(t, 0, "blocked blocked", apiServer)

	t.Log("the pod's own node, its probes and forwarded ports are exempt")
	w.prints(t, 1, "hello hello", "get "+w.pod+"; get 127.0.0.1:8081")
	w.prints(t, 0, "hello", `timeout 20 kubectl port-forward server 8082:8080 &>/dev/null &
		for _ in {1..50}; do [[ $(get 127.0.0.1:8082) != hello ]] || break; sleep 0.2; done; get 127.0.0.1:8082; kill $!`)
	w.prints(t, 0, "true", "kubectl get pod server -o jsonpath={.status.containerStatuses[0].ready}")

	w.policy(t, "control-plane", server+"ingress: [{from: [{ipBlock: {cidr: "+w.nodes[0].Status.PodIP+"/32}}]}]")
	w.prints(t, 0, "hello hello", apiServer)
	w.prints(t, 0, closed, clients)

	w.sh(t, 0, "kubectl label pods --selector app=client role=friend")
	w.prints(t, 0, open, clients)

	w.policy(t, "no-egress", "podSelector: {matchLabels: {app: client}}, policyTypes: [Egress]")
	w.prints(t, 0, closed, clients)
	w.sh(t, 0, "kubectl delete networkpolicies --all")
	w.prints(t, 0, open, clients)
}

// A restart stands in for the reload, which would take a minute and a half.
func (w *networkWorld) keepsNodeNames(t *testing.T) {
	w.sh(t, 0, `kubectl create configmap coredns -n kube-system --dry-run=client -o yaml --from-file=Corefile=/dev/stdin <<'END' | kubectl replace -f -
.:53 {
  ready
  template IN A edited.test {
    answer "edited.test. 30 IN A 192.0.2.7"
  }
  kubernetes cluster.local
}
END
kubectl delete pods -n kube-system --selector k8s-app=kube-dns --now`)
	w.prints(t, 0, "192.0.2.7 "+w.nodes[1].Status.PodIP,
		"for name in edited.test. worker-1.; do kubectl exec on-worker-1 -- nslookup -type=a $name | sed -n '3,$s/^Address: //p'; done")
}
