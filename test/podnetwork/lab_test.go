//go:build e2e

package podnetwork_test

import (
	"cmp"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"opdev.io/guestcluster/internal/host/podnetwork"
)

const insideVariable = "PODNETWORK_TEST_INSIDE"

// TestMain runs the tests in namespaces of their own, whose end removes all that they have made.
func TestMain(m *testing.M) {
	if os.Getenv(insideVariable) != "" {
		os.Exit(m.Run())
	}
	inside := exec.Command("unshare", append([]string{"--net", "--mount", "--pid", "--kill-child", "--mount-proc",
		"sh", "-c", `mount -t tmpfs run /run && exec "$@"`, "sh"}, os.Args...)...)
	inside.Env, inside.Stdout, inside.Stderr = append(os.Environ(), insideVariable+"=1"), os.Stdout, os.Stderr
	if err := inside.Run(); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

// lab has the namespaces router, nodeN and podN. Node N has the subnet 10.244.N.0/24.
type lab struct {
	t *testing.T
	// path is the PATH of the script.
	path  string
	nodes []podnetwork.Node
	// roots holds each node's files.
	roots []string
	// keepNodeSource is that of podnetwork.Network.
	keepNodeSource bool
}

// newLab gives the script one firewall program. The router drops and counts packets with a pod or multicast address.
func newLab(t *testing.T, firewall string) *lab {
	l := &lab{t: t, path: t.TempDir()}
	l.addPrograms("ip", "bridge", "sed", "sync", "unshare", firewall)
	l.addNamespace("router")
	l.sh("router", `ip link add switch up type bridge; ip address add 192.0.2.1/24 dev switch
		nft 'add table ip check; add counter ip check dropped; add chain ip check in { type filter hook prerouting priority 0; }
		add rule ip check in iifname "port*" ip saddr 10.244.0.0/16 counter name dropped drop
		add rule ip check in iifname "port*" ip daddr { 10.244.0.0/16, 224.0.0.0/4 } counter name dropped drop'
		[ ! -d /proc/sys/net/bridge ] || echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables`)
	return l
}

func (l *lab) addPrograms(names ...string) {
	for _, name := range names {
		program, err := exec.LookPath(name)
		l.must(err)
		l.must(os.Symlink(program, filepath.Join(l.path, name)))
	}
}

func (l *lab) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *lab) addNamespace(name string) {
	l.must(exec.Command("ip", "netns", "add", name).Run())
	l.t.Cleanup(func() { l.must(exec.Command("ip", "netns", "delete", name).Run()) })
	l.sh(name, "ip link set lo up; cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 1 >conf/all/rp_filter")
}

func (l *lab) sh(namespace, script string) string {
	l.t.Helper()
	out, err := exec.Command("ip", "netns", "exec", namespace, "sh", "-ec", script).CombinedOutput()
	if err != nil {
		l.t.Fatalf("%s: %s: %v: %s", namespace, script, err, out)
	}
	return strings.TrimSpace(string(out))
}

func node(i int) string { return fmt.Sprint("node", i) }
func pod(i int) string  { return fmt.Sprint("pod", i) }

// addNode puts an address of 192.0.2.0/24 on the switch. Any other is routed, as in a cloud or in a pod.
func (l *lab) addNode(address string) {
	i, prefix := len(l.nodes), netip.MustParsePrefix(address)
	l.nodes = append(l.nodes, podnetwork.Node{Address: prefix.Addr(), Subnet: netip.MustParsePrefix(fmt.Sprintf("10.244.%d.0/24", i))})
	l.addNamespace(node(i))
	attach := fmt.Sprintf("ip route add %s dev port%d", prefix.Addr(), i)
	if prefix.Contains(netip.MustParseAddr("192.0.2.1")) {
		attach = fmt.Sprintf("ip link set port%d master switch", i)
	}
	l.sh("router", fmt.Sprintf("ip link add port%d up type veth peer eth0 netns node%[1]d; %s", i, attach))
	l.sh(node(i), "ip link set eth0 up; ip address add "+address+" dev eth0; ip route add default via 192.0.2.1 dev eth0 onlink")
}

// install runs the script once on each node, and adds a pod as the CNI plugins would: bridge on even nodes, ptp on odd ones.
func (l *lab) install(tunnelMTU int) {
	for i, n := range l.nodes {
		l.roots = append(l.roots, l.t.TempDir())
		for path, content := range (podnetwork.Network{
			Node: n, Peers: slices.Delete(slices.Clone(l.nodes), i, i+1), TunnelMTU: tunnelMTU, KeepNodeSource: l.keepNodeSource,
			PodCIDR: netip.MustParsePrefix("10.244.0.0/16"), ServiceCIDR: netip.MustParsePrefix("10.96.0.0/12"),
		}).Files() {
			l.must(os.MkdirAll(filepath.Dir(l.roots[i]+path), 0o755))
			l.must(os.WriteFile(l.roots[i]+path, []byte(content), 0o644))
		}
		l.run(i, "once")
		l.addNamespace(pod(i))
		attach := "ip link add cni0 up type bridge; ip address add 10.244.%[1]d.1/24 dev cni0; ip link set veth master cni0"
		if i%2 == 1 {
			attach = "ip address add 10.244.%[1]d.1/32 dev veth; ip route add 10.244.%[1]d.2 dev veth"
		}
		l.sh(node(i), fmt.Sprintf("ip link add veth mtu %[2]d up type veth peer eth0 mtu %[2]d netns pod%[1]d; "+attach, i, cmp.Or(tunnelMTU, 1500)))
		l.sh(pod(i), fmt.Sprintf("ip link set eth0 up; ip address add 10.244.%d.2/24 dev eth0; ip route add default via 10.244.%[1]d.1", i))
	}
}

func (l *lab) script(i int, args ...string) *exec.Cmd {
	return exec.Command("ip", append([]string{"netns", "exec", node(i), "env", "PATH=" + l.path, "/bin/bash", l.roots[i] + podnetwork.Script}, args...)...)
}

func (l *lab) run(i int, args ...string) {
	l.t.Helper()
	if out, err := l.script(i, args...).CombinedOutput(); err != nil || len(out) > 0 {
		l.t.Fatalf("%s: %s: %v: %s", node(i), args, err, out)
	}
}

// serve starts the service of a node, and returns once it has restored a route.
func (l *lab) serve(i int) {
	service := l.script(i, "repeat")
	service.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	l.sh(node(i), "ip route flush proto 201")
	l.must(service.Start())
	l.t.Cleanup(func() {
		_ = syscall.Kill(-service.Process.Pid, syscall.SIGKILL)
		_ = service.Wait()
	})
	l.eventually("the first round", func() bool { return l.sh(node(i), "ip route show proto 201") != "" })
}

// eventually waits for much less than the 30 seconds after which the service would repair everything anyway.
func (l *lab) eventually(what string, done func() bool) {
	l.t.Helper()
	for began := time.Now(); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > 10*time.Second {
			l.t.Fatalf("%s: not within 10 s", what)
		}
	}
}

// in calls open on a thread in a namespace. Sockets stay in the namespace in which they were opened.
func (l *lab) in(namespace string, open func() error) {
	l.t.Helper()
	file, err := os.Open("/run/netns/" + namespace)
	l.must(err)
	defer file.Close()
	result := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		err := unix.Setns(int(file.Fd()), unix.CLONE_NEWNET)
		if err == nil {
			err = open()
		}
		result <- err
	}()
	l.must(<-result)
}
