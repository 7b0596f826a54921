package broker

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"testing"
)

// Whole says whether make faults asks for every point, not for a sample.
func Whole() bool { return os.Getenv("FAULTS") == "all" }

// Tried counts the faults of all tests of a package.
var Tried struct{ Crashes, Watches, Traces, Processes atomic.Int64 }

// Tally counts the faults of one scenario. A fault point may lie beyond the
// scenario's last call or event, so only those that fired are added to Tried.
type Tally struct{ armed, fired atomic.Int64 }

// NewTally fails the test, after its subtests, if none of their faults fired.
func NewTally(t testing.TB) *Tally {
	tally := &Tally{}
	t.Cleanup(func() {
		armed, fired := tally.armed.Load(), tally.fired.Load()
		t.Logf("%d of %d faults fired", fired, armed)
		if armed > 0 && fired == 0 {
			t.Error("no fault fired: the scenario ends before every selected point")
		}
	})
	return tally
}

// Crash records a Crash after its run, and says whether it fired.
func (t *Tally) Crash(c *Crash) bool { return t.add(c.Call() != "", &Tried.Crashes) }

// Watch records a Blindfold after its run, and says whether it fired.
func (t *Tally) Watch(b *Blindfold) bool { return t.add(b.hid.Load(), &Tried.Watches) }

func (t *Tally) add(fired bool, total *atomic.Int64) bool {
	t.armed.Add(1)
	if fired {
		t.fired.Add(1)
		total.Add(1)
	}
	return fired
}

// Counting adds what was tried to file $FAULTS_TRIED after the tests, for
// hack/faults.sh: go test keeps what a package prints that passes.
type Counting struct{ *testing.M }

// Run implements server.Runner.
func (c Counting) Run() int {
	code := c.M.Run()
	name := os.Getenv("FAULTS_TRIED")
	if name == "" {
		return code
	}
	file, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		_, err = fmt.Fprintln(file, Tried.Crashes.Load(), Tried.Watches.Load(), Tried.Traces.Load(), Tried.Processes.Load())
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "count the faults:", err)
		return 1
	}
	return code
}
