package standins

import (
	"context"
	"fmt"
	"maps"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

func TestBalancerFailsOverOnlyAfterItsChecks(t *testing.T) {
	servers := map[string]*httptest.Server{}
	for range 3 {
		s := httptest.NewServer(nil)
		defer s.Close()
		servers[s.Listener.Addr().String()] = s
	}
	addresses := slices.Sorted(maps.Keys(servers))
	unchecked, checked := newBalancer(addresses, time.Now(), time.Hour), newBalancer(addresses, time.Now(), 10*time.Millisecond)
	defer unchecked.stop()
	defer checked.stop()
	dead := checked.choose("client")
	servers[dead].Close()
	if _, err := unchecked.dial("client"); err == nil {
		t.Error("a connection was redispatched")
	}
	if err := wait.PollUntilContextTimeout(t.Context(), 10*time.Millisecond, 10*time.Second, true, func(context.Context) (bool, error) {
		conn, err := checked.dial("client")
		return err == nil && conn.Close() == nil, nil
	}); err != nil {
		t.Fatalf("no failover: %v", err)
	}
	for n := range 100 {
		if before, after := unchecked.choose(fmt.Sprint(n)), checked.choose(fmt.Sprint(n)); (before == dead) == (before == after) {
			t.Errorf("%s failed, and client %d moved from %s to %s", dead, n, before, after)
		}
	}
}

func TestBalancerReloadsAreRateLimited(t *testing.T) {
	var all balancers
	now := time.Now()
	all.load("api", []string{"old"}, now)
	early, late := all.load("api", []string{"new"}, now.Add(time.Second)), all.load("api", []string{"new"}, now.Add(reloadInterval))
	if early.choose("") != "old" || late.choose("") != "new" {
		t.Errorf("got %v, then %v", early.addresses, late.addresses)
	}
}
