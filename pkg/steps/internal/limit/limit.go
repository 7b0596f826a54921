// Package limit decides how long the steps of the types crc and hcp wait for a fault to end, and names the setting that
// gives them more time.
package limit

import (
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"time"
)

const (
	// Never is the limit of a wait that only the step's deadline ends.
	Never = time.Duration(math.MaxInt64)
	// Upstream is the default wait of HyperShift's tests. It exceeds those of KubeVirt's tests and of crc for one start.
	Upstream = 10 * time.Minute
)

// timedOut matches how Go's clients and the kubelet report a request that may only have been slow.
var timedOut = regexp.MustCompile(`deadline exceeded|i/o timeout|handshake timeout|Client\.Timeout|timed out`)

// Scale lengthens a limit for a step whose timeout exceeds an hour, because that site is slow.
func Scale(limit, timeout time.Duration) time.Duration {
	if limit == Never || timeout <= time.Hour {
		return limit
	}
	return time.Duration(float64(limit) * timeout.Hours())
}

// TimedOut reports whether a message is about a request that may only have been slow.
func TimedOut(message string) bool { return timedOut.MatchString(message) }

// ForFault is Scale for a fault. If one of its messages has TimedOut, that is no proof of a fault, so it gets longer.
func ForFault(limit time.Duration, hasTimedOut bool, timeout time.Duration) time.Duration {
	if limit > 0 && hasTimedOut {
		limit = max(limit, Upstream)
	}
	return Scale(limit, timeout)
}

// Error ends with advice that must survive when its text is shortened.
type Error struct {
	Err    error
	Advice string
}

func (e *Error) Error() string { return e.Err.Error() + e.Advice }

func (e *Error) Unwrap() error { return e.Err }

// TimeoutSetting is the field of a pool that lengthens every limit of Scale.
const TimeoutSetting = "provisioning.timeout"

// MoreTime is the least change that always lengthens a limit of Scale, however late in its run a step starts.
const MoreTime = "each added hour of " + TimeoutSetting

// Reached adds to an error how long the step has waited, and which setting lengthens that.
func Reached(err error, waited time.Duration, setting string) error {
	if waited == 0 {
		return err
	}
	more := "a longer " + setting
	if setting == TimeoutSetting {
		more = MoreTime
	}
	return &Error{err, fmt.Sprintf(" (waited %.0f min; %s waits longer)", math.Ceil(waited.Minutes()), more)}
}

// AtDeadline adds the setting to the error of a step whose deadline has passed.
func AtDeadline(ctx context.Context, err error) error {
	if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return err
	}
	return &Error{err, " (if the site is only slow, raise " + TimeoutSetting + ")"}
}
