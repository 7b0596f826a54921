package kit

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/utils/clock"
)

// maxRecent bounds the memory of a Recent. A key that is dropped early only causes an earlier retry.
const maxRecent = 10_000

// Recent remembers for a limited time when something happened. Its zero value is ready for use.
// All calls must pass the same clock.
type Recent struct {
	once  sync.Once
	times *cache.LRUExpireCache
}

func (r *Recent) cache(c clock.PassiveClock) *cache.LRUExpireCache {
	r.once.Do(func() { r.times = cache.NewLRUExpireCacheWithClock(maxRecent, c) })
	return r.times
}

// Add remembers the present time under a key, until it is as old as the limit.
func (r *Recent) Add(c clock.PassiveClock, key string, limit time.Duration) {
	r.cache(c).Add(key, c.Now(), limit-time.Nanosecond) // the cache keeps an entry at the instant of its expiry
}

// Age returns the time since a key was added. The key counts as unknown if the clock was set back before that.
func (r *Recent) Age(c clock.PassiveClock, key string) (age time.Duration, known bool) {
	added, found := r.cache(c).Get(key)
	if !found {
		return 0, false
	}
	age = c.Since(added.(time.Time))
	return max(age, 0), age >= 0
}

// Remove forgets a key.
func (r *Recent) Remove(c clock.PassiveClock, key string) { r.cache(c).Remove(key) }
