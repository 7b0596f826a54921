package formcluster

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

// guest simulates the nodes a and b, with a DNS pod on b. Each fault lasts until healed has passed.
type guest struct {
	began  time.Time
	healed time.Duration

	notReady, diskPressure, serviceSilent, podSilent, kubeletStopped bool
	// kubeletError is what the API server says of a probe of node kubeletOf. With "drop" it says nothing.
	kubeletOf, kubeletError string
	// pods returns the pods for a label selector.
	pods func(selector string, age time.Duration) []corev1.Pod
}

func (g *guest) sick(fault bool) bool {
	return fault && (g.healed == 0 || time.Since(g.began) < g.healed)
}

func (g *guest) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	switch path := r.URL.Path; {
	case g.sick(path == nodesPath+"/"+g.kubeletOf+"/proxy/healthz"):
		if g.kubeletError == "drop" {
			<-r.Context().Done()
			return nil, r.Context().Err()
		}
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprintf(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","code":503,"message":"error trying to reach service: %s"}`, g.kubeletError)
	case strings.HasSuffix(path, "/healthz"):
		w.Header().Set("Content-Type", "text/plain")
		fmt.Fprint(w, "ok")
	case strings.HasPrefix(path, nodesPath):
		status := map[bool]string{true: "True", false: "False"}
		fmt.Fprintf(w, `{"spec":{"podCIDR":"set"},"status":{"daemonEndpoints":{"kubeletEndpoint":{"Port":10250}},"conditions":[
			{"type":"DiskPressure","status":%q},{"type":"Ready","status":%q}]}}`, status[g.sick(g.diskPressure)], status[!g.sick(g.notReady)])
	case strings.HasSuffix(path, "/services/kube-dns"):
		fmt.Fprint(w, `{"spec":{"clusterIP":"10.96.0.10"}}`)
	case strings.HasSuffix(path, "/endpointslices"):
		fmt.Fprint(w, `{"items":[{"ports":[{"protocol":"TCP","port":9153},{"protocol":"UDP","port":1053}],"endpoints":[
			{"addresses":["10.244.0.2"],"nodeName":"a"},{"addresses":["192.0.2.2"],"nodeName":"b"},
			{"addresses":["10.244.1.3"],"nodeName":"b","conditions":{"ready":false}},{"addresses":["10.244.1.2"],"nodeName":"b"}]}]}`)
	case strings.HasSuffix(path, "/log"):
		fmt.Fprint(w, strings.Repeat("starting up ", 100)+"\n\x1b[FATAL] token abcdef.0123456789abcdef: Loop detected\n")
	case path == podsPath && g.pods != nil:
		_ = json.NewEncoder(w).Encode(corev1.PodList{Items: g.pods(r.URL.Query().Get("labelSelector"), time.Since(g.began))})
	}
	return w.Result(), nil
}

func (g *guest) run(_ context.Context, c sshconn.Command) (string, error) {
	if c.Script != dnsScript {
		return map[bool]string{false: "LISTEN"}[g.sick(g.kubeletStopped)], nil
	}
	if server := c.Vars["server"] + ":" + c.Vars["port"]; server == "10.96.0.10:53" && !g.sick(g.serviceSilent) || server == "10.244.1.2:1053" && !g.sick(g.podSilent) {
		query, err := dnsService("cluster.local").query()
		return base64.StdEncoding.EncodeToString(dnsService("cluster.local").answer(query)), err
	}
	time.Sleep(5 * time.Second)
	return "", nil
}

func podWith(name string, status corev1.ContainerStatus) corev1.Pod {
	var pod corev1.Pod
	status.Name = "main"
	pod.Namespace, pod.Name, pod.Labels, pod.Status.ContainerStatuses = "kube-system", name, map[string]string{"k8s-app": name}, []corev1.ContainerStatus{status}
	return pod
}

func waitingPod(name, reason, message string) corev1.Pod {
	return podWith(name, corev1.ContainerStatus{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}}})
}

func runningPod(name string) corev1.Pod { return podWith(name, corev1.ContainerStatus{Ready: true}) }

// crashingPod follows the kubelet's back-off.
func crashingPod(name string, age time.Duration) corev1.Pod {
	pod := waitingPod(name, "CrashLoopBackOff", "back-off")
	status := &pod.Status.ContainerStatuses[0]
	status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{Reason: "Error", ExitCode: 1}
	for at := time.Duration(0); at <= age; at = 2*at + 10*time.Second {
		status.RestartCount++
	}
	return pod
}

// crashingFor has one pod that crashes. The empty selector, which lists all pods, finds it too.
func crashingFor(group podGroup, others ...corev1.Pod) func(string, time.Duration) []corev1.Pod {
	return func(selector string, age time.Duration) []corev1.Pod {
		if selector != group.labels && selector != "" {
			return nil
		}
		return append([]corev1.Pod{crashingPod("broken", age)}, others...)
	}
}

func TestWaitsEndEarlyOnlyForWhatCannotHeal(t *testing.T) {
	const quoted = "[FATAL] token [redacted]: Loop detected"
	const refused = "dial tcp 192.0.2.1:10250: connect: no route to host"
	for name, tt := range map[string]struct {
		guest
		cni  v1alpha1.HostCNI
		code int
		want string
	}{
		"healthy":                    {},
		"routed traffic dropped":     {guest{serviceSilent: true, podSilent: true}, "", step.ExitUser, "10.244.1.2 on host b does not answer; if the network checks source and destination addresses, as clouds do, set template.host.cni to VXLAN"},
		"hidden by a local replica":  {guest{podSilent: true}, "", step.ExitUser, "pod traffic between hosts is dropped"},
		"tunnel blocked":             {guest{serviceSilent: true, podSilent: true}, "VXLAN", step.ExitUser, "allow UDP port 8473"},
		"traffic dropped briefly":    {guest: guest{podSilent: true, healed: 20 * time.Second}},
		"the DNS pod's host reboots": {guest: guest{podSilent: true, kubeletOf: "b", kubeletError: "drop", healed: 3 * time.Minute}},
		"another pod network":        {guest: guest{podSilent: true}, cni: "None"},
		"kubelet's port dropped":     {guest{kubeletOf: "a", kubeletError: "drop"}, "", step.ExitUser, "allow TCP port 10250"},
		"kubelet's port rejected":    {guest{kubeletOf: "a", kubeletError: refused}, "", step.ExitUser, refused},
		"kubelet restarts":           {guest: guest{kubeletOf: "a", kubeletError: refused, kubeletStopped: true, healed: 3 * time.Minute}},
		"kubelet has no certificate": {guest: guest{kubeletOf: "a", kubeletError: "remote error: tls: internal error"}},
		"disk pressure":              {guest{diskPressure: true}, "", step.ExitUser, "node a has DiskPressure"},
		"CoreDNS crashes":            {guest{serviceSilent: true, pods: crashingFor(dnsPods)}, "", step.ExitInfra, quoted},
		"one CoreDNS replica runs":   {guest: guest{serviceSilent: true, pods: crashingFor(dnsPods, runningPod("coredns")), healed: 3 * time.Minute}},
		"kube-proxy crashes":         {guest{serviceSilent: true, pods: crashingFor(proxyPod("a"))}, "", step.ExitInfra, "pod kube-system/broken: container main keeps exiting (Error, code 1): ..."},
		"kube-proxy is replaced":     {guest: guest{serviceSilent: true, pods: crashingFor(proxyPod("a")), healed: 3 * time.Minute}, cni: "None"},
		"a workload crashes":         {guest: guest{notReady: true, pods: crashingFor(networkPods), healed: 3 * time.Minute}},
		"the network's pod crashes":  {guest{notReady: true, pods: crashingFor(networkPods, runningPod("kube-proxy"))}, "None", step.ExitInfra, quoted},
		"an operator may mend it":    {guest{notReady: true, pods: crashingFor(networkPods, runningPod("operator"))}, "None", step.ExitTimeout, quoted},
		"the network has no image": {guest{notReady: true, pods: func(string, time.Duration) []corev1.Pod {
			return []corev1.Pod{waitingPod("agent", "ErrImagePull", "rpc error: code = NotFound desc = agent:v9")}
		}}, "None", step.ExitInfra, "pod kube-system/agent: ErrImagePull: rpc error: code = NotFound desc = agent:v9"},
		"the registry is down": {guest: guest{notReady: true, healed: 3 * time.Minute, pods: func(string, time.Duration) []corev1.Pod {
			return []corev1.Pod{waitingPod("agent", "ImagePullBackOff", "503 Service Unavailable")}
		}}, cni: "None"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g, p := &tt.guest, newProvisioner()
				var err error
				if p.cluster, err = kubeadm.New(&v1alpha1.HostTemplate{CNI: tt.cni}); err != nil {
					t.Fatal(err)
				}
				if p.api, err = newGuestAPI(&rest.Config{Host: "http://guest.test", Transport: g}); err != nil {
					t.Fatal(err)
				}
				if p.cluster.VXLAN {
					p.tunnelMTU = 1450
				}
				p.nodes = []*node{{Target: hostjob.Target{Name: "a"}, shell: shellFunc(g.run)}, {Target: hostjob.Target{Name: "b"}}}
				g.began, p.readyTimeout = time.Now(), 10*time.Minute
				err = inOrder(p.waitForNodes, p.each(p.nodes[:1], p.verifyNode))(t.Context())
				if tt.code == 0 {
					if err != nil {
						t.Error(err)
					}
					return
				}
				wantError(t, err, tt.code, tt.want)
				if took := time.Since(g.began); tt.code != step.ExitTimeout && took > time.Minute {
					t.Errorf("failed after %s", took)
				}
				if text := fmt.Sprint(err); len(text) > 640 || text != sshconn.Printable(text) {
					t.Errorf("%q does not fit the result failure", text)
				}
			})
		})
	}
}

// An agent that crashes until another pod has started gets a whole run afterwards, however late that is.
func TestCrashesCountOnlyAfterOtherPodsHaveStarted(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 200 {
		var w crashWatch
		started := time.Duration(random.IntN(200)) * time.Second
		for age := time.Duration(0); ; age += time.Duration(1+random.IntN(9)) * time.Second {
			pods := []corev1.Pod{crashingPod("agent", age)}
			if age < started {
				pods = append(pods, waitingPod("kube-proxy", "ContainerCreating", ""))
			}
			random.Shuffle(len(pods), func(i, j int) { pods[i], pods[j] = pods[j], pods[i] })
			more := crashingPod("agent", age).Status.ContainerStatuses[0].RestartCount - crashingPod("agent", started).Status.ContainerStatuses[0].RestartCount
			if hopeless := w.hopeless(pods); hopeless && more < 2 || !hopeless && more > 3 {
				t.Fatalf("started at %s: hopeless is %t at %s", started, hopeless, age)
			} else if hopeless {
				break
			}
		}
	}
}

// earlyStart is a guest whose kubelet refuses kube-proxy's container on node a, and tries again at the end of its
// backoff, or when an annotation changes.
type earlyStart struct {
	guest
	refusal string
	// synced is the age from which a try succeeds.
	synced time.Duration
	// patchStatus is the answer to a patch. With zero, none comes.
	patchStatus int

	patched string
	version int
}

func (e *earlyStart) list(selector string, _ time.Duration) []corev1.Pod {
	if selector != proxyPod("a").labels {
		return nil
	}
	pod := waitingPod("kube-proxy", "CreateContainerConfigError", e.refusal)
	pod.ResourceVersion = strconv.Itoa(e.version)
	return []corev1.Pod{pod}
}

func (e *earlyStart) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodPatch || r.URL.Path != "/api/v1/namespaces/kube-system/pods/kube-proxy" {
		return e.guest.RoundTrip(r)
	}
	if e.patchStatus == 0 {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	if patch, _ := io.ReadAll(r.Body); e.patchStatus == http.StatusOK && string(patch) != e.patched {
		e.patched = string(patch)
		e.version++
		if age := time.Since(e.began); age >= e.synced {
			e.healed = age
		}
	}
	return &http.Response{StatusCode: e.patchStatus, Header: http.Header{"Retry-After": {"30"}}, Body: http.NoBody}, nil
}

func TestAWaitCutsShortTheBackoffOfAnEarlyStart(t *testing.T) {
	const unread = "services have not yet been read at least once, cannot construct envvars"
	const backoff = 15 * time.Second
	for name, tt := range map[string]struct {
		earlyStart
		want time.Duration
	}{
		"the kubelet has read the Services since": {earlyStart{refusal: unread, patchStatus: 200}, time.Second},
		"the kubelet reads them after some tries": {
			earlyStart{refusal: unread, patchStatus: 200, synced: 5 * time.Second}, 5 * time.Second,
		},
		"the annotation is refused":   {earlyStart{refusal: unread, patchStatus: 403}, backoff},
		"the API server is busy":      {earlyStart{refusal: unread, patchStatus: 429}, backoff},
		"a webhook does not answer":   {earlyStart{refusal: unread}, backoff},
		"the pod has another problem": {earlyStart{refusal: `secret "a" not found`, patchStatus: 200}, backoff},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e, p := &tt.earlyStart, newProvisioner()
				e.began, e.healed, e.pods, p.readyTimeout = time.Now(), backoff, e.list, time.Minute
				var err error
				if p.api, err = newGuestAPI(&rest.Config{Host: "http://guest.test", Transport: e}); err != nil {
					t.Fatal(err)
				}
				err = p.pollForPods(t.Context(), []podGroup{proxyPod("a")}, func(context.Context) error {
					if e.sick(true) {
						return errors.New("kube-proxy does not run")
					}
					return nil
				})
				if took := time.Since(e.began); err != nil || took < tt.want || took > tt.want+2*time.Second {
					t.Errorf("the wait ended after %s with %v, want success after about %s", took, err, tt.want)
				}
			})
		})
	}
}

func TestTunnelHasTheSmallestMTU(t *testing.T) {
	p := newProvisioner()
	newLab(t, p)
	if err := p.planTunnel(t.Context()); err != nil || p.tunnelMTU != 0 {
		t.Fatalf("hosts of one subnet got a tunnel of %d: %v", p.tunnelMTU, err)
	}
	p.nodes[0].facts.Prefix = netip.MustParsePrefix("198.51.100.1/24")
	for i, mtu := range []string{"9001", "9001", "1460", "1500"} {
		p.nodes[i].shell = shellFunc(func(context.Context, sshconn.Command) (string, error) { return mtu, nil })
	}
	if err := p.planTunnel(t.Context()); err != nil || p.tunnelMTU != 1410 {
		t.Errorf("got %d: %v", p.tunnelMTU, err)
	}
}
