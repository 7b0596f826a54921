package probe

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"testing/synctest"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
)

// heldTarget is a probe that ends with err once release is closed.
func heldTarget(release <-chan struct{}, err error) Target {
	return Target{UID: "one", Kubeconfig: func(context.Context) ([]byte, error) {
		<-release
		return nil, err
	}}
}

func TestForgetDiscardsARunningProbe(t *testing.T) {
	for _, next := range []error{nil, errors.New("requested after Forget")} {
		synctest.Test(t, func(t *testing.T) {
			pool := Start(t.Context(), Options{Clock: clock.RealClock{}}, func(types.NamespacedName) {})
			key, release := types.NamespacedName{Name: "p-0"}, make(chan struct{})
			pool.Request(key, heldTarget(release, errors.New("requested before Forget")))
			synctest.Wait()
			pool.Forget(key)
			if next != nil {
				pool.Request(key, heldTarget(release, next))
			}
			close(release)
			synctest.Wait()
			if got, found := pool.Result(key, "one"); found != (next != nil) || !errors.Is(got.Err, next) {
				t.Errorf("got %v, want %v", got.Err, next)
			}
		})
	}
}

func TestPoolDropsNoRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const guests = 5000
		pool := Start(t.Context(), Options{Clock: clock.RealClock{}}, func(types.NamespacedName) {})
		release := make(chan struct{})
		for n := range guests {
			pool.Request(types.NamespacedName{Name: strconv.Itoa(n)}, heldTarget(release, errors.New("no Secret")))
		}
		close(release)
		synctest.Wait()
		if got, _ := pool.Result(types.NamespacedName{Name: "0"}, "one"); got.Guests != guests {
			t.Errorf("%d of %d guests were probed", got.Guests, guests)
		}
	})
}
