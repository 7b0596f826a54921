package cluster

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"opdev.io/guestcluster/test/rig/guest/faults"
)

const (
	tick = time.Second
	// lazy is how many times longer than its work a loop rests: an emulated
	// processor has little to spare for all of them.
	lazy = 4
	// longestRest keeps a request that blocked during a restart from delaying the next round.
	longestRest = 3 * time.Second
	localURL    = "https://localhost:6443"
)

// Cluster is everything that a started kubelet brings to life.
type Cluster struct {
	mutations mutationAPI

	root   Root
	faults faults.Set
	api    api
	kas    *pod
	kcm    *pod

	grants, tokens sync.Map // user names by grant and by OAuth token

	asking sync.Mutex // held by who waits for the API server

	mu    sync.Mutex
	log   io.Writer
	state state
}

const apiServerProgram = "/usr/bin/kube-apiserver"

// state is what the loops know of each other.
type state struct {
	readyAt   time.Time // the node became Ready
	rolling   bool      // the API server is getting a new revision
	rolledAt  time.Time
	loginAt   time.Time // the identity providers changed
	login     string
	apiServes bool

	podsAt         time.Time // the operators' pods started
	proxy          string    // the status of proxy/cluster as environment variables
	ingressExpired bool
	components     components
}

// New prepares the cluster in the guest's own file system.
func New(set faults.Set) (*Cluster, error) {
	c := &Cluster{root: "/", faults: set, log: os.Stderr}
	var err error
	c.mutations, err = findMutationAPI(apiServerProgram)
	if err != nil {
		return nil, err
	}
	c.api, err = newAPI(c.root.Config(localURL))
	return c, err
}

// RunStaticPods starts etcd, API server and controller manager, and the
// operators with them. It returns when the context ends.
func (c *Cluster) RunStaticPods(ctx context.Context) {
	var all sync.WaitGroup
	etcd := &pod{binary: "/usr/bin/etcd", log: podLog("etcd"), logf: c.logf, args: func() []string { return c.root.EtcdArgs(DefaultPorts) }}
	c.kas = &pod{binary: apiServerProgram, log: podLog("kube-apiserver"), logf: c.logf, args: c.apiServerArgs}
	c.kcm = &pod{binary: "/usr/bin/kube-controller-manager", log: podLog("kube-controller-manager"), logf: c.logf, args: c.root.ControllerManagerArgs}
	all.Go(func() { etcd.run(ctx) })
	all.Go(func() { c.kas.run(ctx) })
	all.Go(func() { c.runFrontProxy(ctx) })
	all.Go(func() {
		if !c.faults.Has(faults.OperatorsDownAfterReboot) && c.waitServing(ctx) {
			c.kcm.run(ctx)
		}
	})
	for _, loop := range []func(context.Context) error{
		c.syncTrust, c.syncRotated, c.syncVersion(), c.syncWorkloads(),
		c.inPod(c.syncProxy), c.inPod(c.syncRevision()), c.inPod(c.syncMachineConfig()), c.inPod(c.syncIngress()), c.inPod(c.syncOperators),
		c.inPod(c.syncComponents), c.inPod(c.runRouter), c.inPod(c.syncCatalog()),
	} {
		all.Go(func() { c.loop(ctx, loop) })
	}
	all.Wait()
}

// loop repeats a function; errors only mean that it did not work this time.
func (c *Cluster) loop(ctx context.Context, do func(context.Context) error) {
	last := ""
	for ctx.Err() == nil && c.waitServing(ctx) {
		message, began := "", time.Now()
		if err := do(ctx); err != nil {
			message = err.Error()
		}
		if message != "" && message != last && ctx.Err() == nil {
			c.logf("operators: %s", message)
		}
		last = message
		pause(ctx, min(max(tick, lazy*time.Since(began)), longestRest))
	}
}

// waitServing waits for the API server to be ready. One asks for all: on an emulated CPU, the
// retries of many clients delay its post-start hooks until one times out and ends the process.
func (c *Cluster) waitServing(ctx context.Context) bool {
	c.asking.Lock()
	defer c.asking.Unlock()
	for !c.now().apiServes {
		began := time.Now()
		if ready(ctx, c.root, localURL) {
			c.set(func(s *state) { s.apiServes = true })
			continue
		}
		if !pause(ctx, min(max(200*time.Millisecond, lazy*time.Since(began)), longestRest)) {
			return false
		}
	}
	return true
}

// LogTo says where the loops tell what they do.
func (c *Cluster) LogTo(log io.Writer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.log = log
}

func (c *Cluster) logf(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintf(c.log, "%s %s\n", time.Now().UTC().Format("15:04:05.000"), fmt.Sprintf(format, args...))
}

func (c *Cluster) set(change func(*state)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.state)
}

func (c *Cluster) now() state {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state
}

func podLog(name string) string { return filepath.Join("/var/log/pods", name, "current.log") }
