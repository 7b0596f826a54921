//go:build e2e

package hosttests_test

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/probe"
	"opdev.io/guestcluster/pkg/steps"
	"opdev.io/guestcluster/pkg/steps/guest/fakeguest"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rig/hosts"
)

const (
	apiHost        = "api.guest.test"
	kubeconfigPath = "/api/v1/namespaces/" + namespace + "/secrets/guest-kubeconfig"
)

// cluster is one consumer of a world's hosts. The first host is the control plane.
type cluster struct {
	*world
	job hostjob.Provision
	// dir holds the job and the results.
	dir string
	log strings.Builder
	// wrappers receive the step's output too.
	wrappers []io.Writer
	// balancer is set with several API servers.
	balancer *balancer
	// podCIDRs are those of a Machine's Cluster.
	podCIDRs []string
}

func newCluster(w *world) *cluster {
	c := &cluster{world: w, dir: w.t.TempDir(), podCIDRs: []string{hosts.PodCIDR}, job: hostjob.Provision{
		Template: v1alpha1.HostTemplate{
			KubernetesVersion: v1alpha1.ReleaseVersion(hosts.KubernetesVersion),
			PodCIDR:           hosts.PodCIDR, ServiceCIDR: hosts.ServiceCIDR,
			KubeadmPatches: strings.Join(hosts.KubeadmPatches, "---\n"),
		},
		Software: v1alpha1.HostSoftware{
			DownloadMirror: hosts.MirrorURL, ImageRepository: hosts.ImageRepository, TrustedCA: string(w.lab.CA), ContainerdConfig: hosts.ContainerdConfig,
		},
	}}
	for i := range w.hosts {
		c.job.Nodes = append(c.job.Nodes, hostjob.Node{Target: w.target(i), Role: v1alpha1.HostRoleWorker})
	}
	c.job.Nodes[0].Role = v1alpha1.HostRoleControlPlane
	fakeguest.WriteIdentity(w.t, c.dir, apiHost, nil)
	w.api.Put(kubeconfigPath, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "guest-kubeconfig", OwnerReferences: []metav1.OwnerReference{{UID: "guest-uid"}}}})
	return c
}

// pullThroughMirror names a registry that does not exist, so that images come from its mirror or not at all.
func (c *cluster) pullThroughMirror() {
	const source = "registry.invalid"
	files, err := hostsoftware.RegistryHosts([]v1alpha1.ImageMirror{{Source: source, Mirrors: []v1alpha1.ImageLocation{hosts.ImageRepository}}})
	if err != nil {
		c.t.Fatal(err)
	}
	c.job.Software.ImageRepository, c.job.RegistryHosts = source, files
}

// route dials as the instance's Route would.
func (c *cluster) route(ctx context.Context, network, address string) (net.Conn, error) {
	if address == apiHost+":443" {
		if c.balancer != nil {
			return c.balancer.dial(ctx)
		}
		address = c.hosts[0].IPv4() + ":6443"
	}
	return c.dial(ctx, network, address)
}

// start runs the step provision-host in the background.
func (c *cluster) start(ctx context.Context, flags ...string) <-chan error {
	job, err := json.Marshal(c.job)
	c.must(err)
	c.must(os.WriteFile(filepath.Join(c.dir, hostjob.ProvisionKey), job, 0o600))
	command, _ := steps.Find("provision-host")
	done, output := make(chan error, 1), io.MultiWriter(&c.log, c.t.Output(), io.MultiWriter(c.wrappers...))
	c.t.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		done <- command.Execute(sshhost.WithEnv(ctx, sshhost.Env{Config: c.api.Config(), Dial: c.route}), append([]string{
			"--instance=guest", "--instance-uid=guest-uid", "--namespace=" + namespace, "--run-uid=run-uid", "--api-host=" + apiHost,
			"--kubeconfig-secret=guest-kubeconfig", "--identity-dir=" + c.dir, "--credentials=" + c.credentials,
			"--timeout=8m", "--ready-timeout=3m", "--reconnect=2m", "--parallel=4",
			"--api-endpoint-path=" + c.dir + "/api-endpoint", "--ocp-version-path=" + c.dir + "/ocp-version", "--failure-path=" + c.dir + "/failure",
		}, flags...), output)
	}()
	return done
}

func (c *cluster) result(name string) string {
	c.t.Helper()
	value, err := os.ReadFile(filepath.Join(c.dir, name))
	c.must(err)
	return string(value)
}

// wantFailure runs the step and checks its exit code and its result failure.
func (c *cluster) wantFailure(code int, texts ...string) {
	c.t.Helper()
	if err := <-c.start(c.ctx); step.ExitCode(err) != code {
		c.t.Fatalf("exit code %d, want %d: %v", step.ExitCode(err), code, err)
	}
	failure, _, _ := strings.Cut(c.result("failure"), "; last lines")
	c.t.Log(failure)
	for _, text := range append(texts, c.hosts[0].Name()) {
		if !strings.Contains(failure, text) {
			c.t.Errorf("the failure does not contain %q", text)
		}
	}
}

// client checks the handoff as the controller does, and returns a lessee's client.
func (c *cluster) client() *corev1client.CoreV1Client {
	c.t.Helper()
	var secret corev1.Secret
	c.api.Get(kubeconfigPath, &secret)
	_, err := probe.Parse(secret.Data[guestcluster.KubeconfigKey], c.result("api-endpoint"))
	c.must(err)
	config, err := clientcmd.Load(secret.Data[guestcluster.KubeconfigKey])
	c.must(err)
	c.equal("namespace", config.Contexts[config.CurrentContext].Namespace, "default")
	c.equal("run", string(secret.Data[guestcluster.RunUIDKey]), "run-uid")
	c.equal("version", "v"+c.result("ocp-version"), hosts.KubernetesVersion)
	rest, err := clientcmd.NewDefaultClientConfig(*config, nil).ClientConfig()
	c.must(err)
	rest.Dial, rest.Timeout = c.route, 10*time.Second
	return corev1client.NewForConfigOrDie(rest)
}

func (c *cluster) equal(what, got, want string) {
	c.t.Helper()
	if got != want {
		c.t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func (c *cluster) eventually(try func(context.Context) error) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.ctx, 3*time.Minute)
	defer cancel()
	c.must(step.Retry(ctx, wait.Backoff{Duration: time.Second}, io.Discard, try))
}

// release resets all hosts, which must pass verification.
func (c *cluster) release() {
	c.t.Helper()
	for _, n := range c.job.Nodes {
		c.wantReport(c.reset(n.Target, v1alpha1.HostResetNormal), "")
	}
}

// warnings returns the cluster's warning events, for a failure message.
func (c *cluster) warnings(ctx context.Context) string {
	events, err := c.client().Events("").List(ctx, metav1.ListOptions{FieldSelector: "type=Warning"})
	if err != nil {
		return err.Error()
	}
	var lines []string
	for _, e := range events.Items {
		lines = append(lines, e.InvolvedObject.Name+": "+e.Message)
	}
	return strings.Join(lines, "\n")
}
