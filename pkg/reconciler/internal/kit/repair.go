package kit

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/base/backoff"
	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// freeRepairs are made without a backoff, unless admission undoes them.
	freeRepairs      = 3
	minRepairBackoff = 5 * time.Second
	maxRepairBackoff = 5 * time.Minute
)

// Repairs holds the backoffs of the children that need the same repair again and again. A nil Repairs has none.
type Repairs struct {
	clock  clock.PassiveClock
	recent *cache.LRUExpireCache
}

// NewRepairs returns a Repairs that remembers nothing.
func NewRepairs(c clock.PassiveClock) *Repairs {
	return &Repairs{clock: c, recent: cache.NewLRUExpireCacheWithClock(maxRecent, c)}
}

// Child is an object that its owner's controller repairs.
type Child struct {
	Owner      metav1.Object
	Kind, Name string
	// Watched is set if a change of the child enqueues its owner, so that another controller could cause a loop.
	Watched bool
	// Tolerant is set if the child may work as admission has changed it. That change is then only a warning.
	Tolerant bool
}

// repaired is the last repair of some fields of a child.
type repaired struct {
	count int32
	next  time.Time
	// obstacle explains the backoff. It is nil for a change that is tolerated.
	obstacle *WaitError
}

// key starts a new count when the owner's spec changes, because the child is then meant to change.
func (c Child) key(fields string) string {
	return fmt.Sprint(c.Owner.GetUID(), c.Owner.GetGeneration(), c.Kind, c.Name, fields)
}

// Backoff reports whether the repair of some fields must wait, and the error to return meanwhile.
// Without fields, the repair is the creation of a deleted child.
func (r *Repairs) Backoff(c Child, fields string) (waits bool, err error) {
	last := r.last(c, fields)
	if last.next.IsZero() {
		return false, nil
	}
	left := last.next.Sub(r.clock.Now())
	if left <= 0 || left > maxRepairBackoff { // a longer wait comes from a clock that was set back
		return false, nil
	}
	if last.obstacle == nil {
		return true, nil
	}
	wait := *last.obstacle
	wait.After = left
	return true, &wait
}

func (r *Repairs) last(c Child, fields string) (last repaired) {
	if r != nil {
		found, _ := r.recent.Get(c.key(fields))
		last, _ = found.(repaired)
	}
	return last
}

// Count records a repair. rewritten means that admission has undone it.
func (r *Repairs) Count(ctx context.Context, c Child, fields string, rewritten bool) {
	if r == nil {
		return
	}
	this := repaired{count: r.last(c, fields).count + 1}
	message := fmt.Sprintf("%s %s keeps being deleted: find the controller that does that", c.Kind, c.Name)
	if rewritten {
		this.count = max(this.count, freeRepairs)
		message = fmt.Sprintf("admission changes %s of %s %s: exempt it from the mutating webhook or policy", fields, c.Kind, c.Name)
		Warn(ctx, c.Owner, v1alpha1.ReasonChildModified, message)
	} else if fields != "" {
		message = fmt.Sprintf("%s of %s %s keeps being changed: find the controller that does that", fields, c.Kind, c.Name)
	}
	if this.count >= freeRepairs {
		this.next = r.clock.Now().Add(backoff.Doubled(minRepairBackoff, maxRepairBackoff, this.count-freeRepairs))
	}
	if !rewritten || !c.Tolerant {
		this.obstacle = &WaitError{Reason: v1alpha1.ReasonChildModified, Message: message, Denied: true}
	}
	r.recent.Add(c.key(fields), this, 2*maxRepairBackoff)
}

// Repair writes what fix makes of a live child if that differs, and returns the child as it is then stored.
// fix must return a copy.
func Repair[T metav1.Object](ctx context.Context, r *Repairs, c Child, live T, fix func(T) T, write func(T) (T, error)) (T, error) {
	fixed := fix(live)
	fields := changedFields(live, fixed)
	if fields == "" {
		return live, nil
	}
	waits, err := r.Backoff(c, fields)
	if waits {
		return live, err
	}
	stored, err := write(fixed)
	if err != nil {
		return live, fmt.Errorf("restore %s of %s %s: %w", fields, c.Kind, c.Name, err)
	}
	rewritten := changedFields(stored, fix(stored))
	if rewritten != "" {
		r.Count(ctx, c, rewritten, true)
		_, err = r.Backoff(c, rewritten)
		return stored, err
	}
	decision.Log(ctx, c.Owner, "ChildRepaired", fmt.Sprintf("set %s of %s %s", fields, c.Kind, c.Name))
	if c.Watched {
		r.Count(ctx, c, fields, false)
	}
	return stored, nil
}

// changedFields lists the paths at which two versions of an object differ.
func changedFields[T metav1.Object](before, after T) string {
	if equality.Semantic.DeepEqual(before, after) {
		return ""
	}
	// API objects always encode.
	was, _ := json.Marshal(before)
	is, _ := json.Marshal(after)
	patch, _ := jsonpatch.CreateMergePatch(was, is)
	return strings.Join(patchedPaths("", patch), ", ")
}

func patchedPaths(parent string, patch json.RawMessage) (paths []string) {
	var fields map[string]json.RawMessage
	err := json.Unmarshal(patch, &fields)
	if err != nil || len(fields) == 0 {
		return []string{strings.TrimPrefix(parent, ".")}
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		paths = append(paths, patchedPaths(parent+"."+name, fields[name])...)
	}
	return paths
}
