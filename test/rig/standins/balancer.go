package standins

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// From openshift/router: `check inter` in haproxy-config.template, and defaultReloadInterval in
// pkg/cmd/infra/router/template.go. The template leaves fall, rise and retries at HAProxy's defaults.
const (
	checkInterval  = 5 * time.Second
	reloadInterval = 5 * time.Second
	checkFall      = 3
	checkRise      = 2
	connectRetries = 3
)

// balancer is the passthrough backend of one Route in haproxy-config.template. It has no
// on-marked-down, so open connections outlive a server's failure and its removal.
type balancer struct {
	addresses []string
	down      []atomic.Bool
	loaded    time.Time
	stop      context.CancelFunc
}

// newBalancer checks the servers by TCP, if there is more than one.
func newBalancer(addresses []string, now time.Time, interval time.Duration) *balancer {
	ctx, stop := context.WithCancel(context.Background())
	b := &balancer{addresses: addresses, down: make([]atomic.Bool, len(addresses)), loaded: now, stop: stop}
	if len(addresses) > 1 {
		for n := range addresses {
			go b.check(ctx, n, interval)
		}
	}
	return b
}

func (b *balancer) check(ctx context.Context, server int, interval time.Duration) {
	for passed, failed := 0, 0; ctx.Err() == nil; time.Sleep(interval) {
		if conn, err := net.DialTimeout("tcp", b.addresses[server], dialTimeout); err == nil {
			_ = conn.Close()
			passed, failed = passed+1, 0
		} else {
			passed, failed = 0, failed+1
		}
		if passed >= checkRise || failed >= checkFall {
			b.down[server].Store(failed > 0)
		}
	}
}

// choose is `balance source` with `hash-type consistent`: a client keeps its server while that is up.
func (b *balancer) choose(client string) (chosen string) {
	var highest []byte
	for n, address := range b.addresses {
		if sum := sha256.Sum256([]byte(client + " " + address)); !b.down[n].Load() && bytes.Compare(sum[:], highest) > 0 {
			chosen, highest = address, sum[:]
		}
	}
	return chosen
}

// dial retries the same server: only the template's HTTP backends have `option redispatch`.
func (b *balancer) dial(client string) (net.Conn, error) {
	address := b.choose(client)
	if address == "" {
		return nil, errors.New("all servers are down")
	}
	for retry := 0; ; retry++ {
		conn, err := net.DialTimeout("tcp", address, dialTimeout)
		if err == nil || retry == connectRetries {
			return conn, err
		}
	}
}

// balancers holds a balancer for each host name.
type balancers struct {
	mu     sync.Mutex
	byHost map[string]*balancer
}

// load applies changed endpoints at most once per reloadInterval.
func (all *balancers) load(host string, addresses []string, now time.Time) *balancer {
	all.mu.Lock()
	defer all.mu.Unlock()
	if b := all.byHost[host]; b != nil {
		if slices.Equal(b.addresses, addresses) || now.Sub(b.loaded) < reloadInterval {
			return b
		}
		b.stop()
	}
	if all.byHost == nil {
		all.byHost = map[string]*balancer{}
	}
	all.byHost[host] = newBalancer(addresses, now, checkInterval)
	return all.byHost[host]
}

func (all *balancers) retain(keep func(host string) bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for host, b := range all.byHost {
		if !keep(host) {
			b.stop()
			delete(all.byHost, host)
		}
	}
}
