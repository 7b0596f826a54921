package broker_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"opdev.io/guestcluster/test/internal/broker"
)

func TestTheAllocatorWaitsForALaggingWatchToShowItsWrites(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const clusters, size = 4, 3
		var reservations atomic.Int32
		count := func(next http.RoundTripper) http.RoundTripper {
			return transport(func(r *http.Request) (*http.Response, error) {
				if r.Method == http.MethodPatch && strings.Contains(r.URL.Path, "/hosts/") {
					body, _ := r.GetBody()
					patch, _ := io.ReadAll(body)
					if strings.Contains(string(patch), `"consumerRef":{`) {
						reservations.Add(1)
					}
				}
				return next.RoundTrip(r)
			})
		}
		w := newHostWorld(t, broker.NewLab(t), nil)
		w.audit()
		w.start(w.delayed("hosts", 500*time.Millisecond), count)
		var addresses []string
		for n := range clusters * size {
			addresses = append(addresses, fmt.Sprint("192.0.2.", n+1))
		}
		w.inventory(addresses...)
		time.Sleep(2 * time.Minute) // The watch must have shown the results of all checks.
		for n := range clusters {
			w.standalone(fmt.Sprint("cluster-", n), size)
		}
		for _, address := range addresses {
			w.inUse(address)
		}
		if got := int(reservations.Load()); got != len(addresses) {
			t.Errorf("got %d attempts to reserve %d hosts, want one for each", got, len(addresses))
		}
	})
}
