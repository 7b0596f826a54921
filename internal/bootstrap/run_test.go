package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/internal/base/sleep"
)

const (
	success      = "bootstrap-success at temporary"
	runningFiles = "/pods/api /pods/etcd /pods/foreign /secrets/key /state"
)

var (
	untilSuccess = []string{"write /pods/api", "write /pods/etcd", "quick at temporary", success}
	tearDown     = []string{"remove /pods/api", "remove /pods/etcd", "remove /secrets"}
	modes        = map[string]struct {
		configure     func(*world)
		before, after []string // the tear-down
	}{
		"late":                   {func(*world) {}, []string{"slow at temporary", "bootstrap-finished at temporary"}, nil},
		"early":                  {func(w *world) { w.TearDownEarly = true }, nil, []string{"slow at endpoint", "bootstrap-finished at endpoint"}},
		"early without endpoint": {func(w *world) { w.TearDownEarly, w.Endpoint = true, nil }, []string{"slow at temporary"}, nil},
	}
)

func TestOrder(t *testing.T) {
	for name, mode := range modes {
		simulate(t, name, func(w *world) {
			mode.configure(w)
			w.files["/secrets/stale"] = "old"
			w.must(w.run())
			w.wantOnce(slices.Concat([]string{"remove /secrets", "write /secrets/key"}, untilSuccess, mode.before, []string{"hand over"}, tearDown, mode.after)...)
			w.wantAt("quick at temporary", 0) // the server is not ready yet
			w.wantAt(success, w.availableAt+30*time.Second)
			if mode.before == nil {
				w.wantAt("hand over", w.gateAt)
			}
			w.wantFiles("/pods/foreign /state")
		})
	}
}

// eachKill runs a test for a kill before and after each effect, until a run outlives its kill.
func eachKill(t *testing.T, name string, configure, resume func(*world)) {
	for point, killed := 1, true; killed; point++ {
		killed = false
		simulate(t, fmt.Sprint(name, "/", point), func(w *world) {
			configure(w)
			w.killIn = point
			err := w.run()
			if killed = w.killed; !killed && point < 20 {
				w.t.Fatalf("the run ended after too few effects: %v", err)
			}
			w.killIn = 0
			resume(w)
		})
	}
}

func TestResumesAfterAKillAtEveryEffect(t *testing.T) {
	for name, mode := range modes {
		eachKill(t, name, mode.configure, func(w *world) {
			w.must(w.run())
			// A repeated delay lets the first round create the slow manifest.
			order := slices.DeleteFunc(slices.Concat(untilSuccess, mode.before, tearDown, mode.after), func(e string) bool { return strings.HasPrefix(e, "slow") })
			w.wantOnce(order...)
			w.wantFiles("/pods/foreign /state")
			if !w.objects["slow"] || w.times[success] < w.availableAt+30*time.Second || w.times["hand over"] < w.gateAt {
				w.t.Errorf("a stage was skipped: %v", w.times)
			}
		})
	}
}

func TestResumesAfterAKillDuringAFailure(t *testing.T) {
	eachKill(t, "no event", func(w *world) { w.Timeouts.TearDownEvent = time.Second }, func(w *world) {
		w.gateAt = 0
		w.must(w.run())
		w.wantOnce(success, "bootstrap-finished at temporary", "hand over")
		w.wantFiles("/pods/foreign /state")
	})
}

func TestDelayDependsOnReplicas(t *testing.T) {
	for _, tt := range []struct{ replicas, delay, successAt int }{{1, 0, 10}, {2, 0, 10}, {2, 4, 14}, {3, 4, 50}, {3, 45, 65}, {5, 0, 50}} {
		simulate(t, fmt.Sprint(tt), func(w *world) {
			w.Replicas, w.TearDownDelay = tt.replicas, time.Duration(tt.delay)*time.Second
			w.must(w.run())
			w.wantAt(success, time.Duration(tt.successAt)*time.Second)
		})
	}
}

func TestFailureNamesItsCauseAndTearsDown(t *testing.T) {
	invalid := func(w *world) { w.Manifests.Pending[0] = testObject("ConfigMap", "invalid") }
	for want, tt := range map[string]struct {
		configure func(*world)
		kind      error
		minutes   int
	}{
		"api-0 is Pending: ErrImagePull":           {func(w *world) { w.podsAt = never }, ErrTimeout, 20},
		"1m0s); manifest slow.yaml":                {func(w *world) { w.podsAt, w.Timeouts.Pods = never, time.Minute }, ErrTimeout, 1},
		"kubeschedulers/cluster is available on 1": {func(w *world) { w.availableAt = never }, ErrTimeout, 30},
		"waiting for event ns/gate":                {func(w *world) { w.gateAt = never }, ErrTimeout, 60},
		"manifest invalid.yaml":                    {invalid, ErrTimeout, 60},
		"create ConfigMap invalid":                 {func(w *world) { invalid(w); w.Manifests.Strict, w.podsAt = true, never }, ErrRejected, 0},
		"get /version: ":                           {func(w *world) { w.deadAt = 0 }, ErrTimeout, 20},
		"permission denied":                        {func(w *world) { w.Join = func(context.Context) error { return fs.ErrPermission } }, fs.ErrPermission, 0},
		"slow: the API server rejected it": {func(w *world) { // in the second round
			w.Manifests.Strict, w.gateAt = true, 0
			w.intercept = func(r *http.Request) (int, string) {
				if r.URL.Path != "/readyz" && time.Since(w.began) > time.Minute {
					return http.StatusBadRequest, ""
				}
				return 0, ""
			}
		}, ErrRejected, 1},
	} {
		simulate(t, want, func(w *world) {
			tt.configure(w)
			w.wantError(w.run(), tt.kind, want)
			w.wantOnce(tearDown...)
			w.wantFiles("/pods/foreign")
			if took := time.Since(w.began); int(took.Minutes()) != tt.minutes || w.objects[finishedEvent] || w.handedOver {
				w.t.Errorf("failed after %s with effects %q", took, w.effects)
			}
		})
	}
}

func TestWaits(t *testing.T) {
	simulate(t, "the limit for pods starts after the joins", func(w *world) {
		w.podsAt, w.Timeouts.Pods = 150*time.Second, time.Minute
		w.Join = func(ctx context.Context) error { sleep.For(ctx, 2*time.Minute); return context.Cause(ctx) }
		w.must(w.run())
	})
	simulate(t, "a pod on the temporary node is not a required pod", func(w *world) {
		w.TemporaryNode, w.Timeouts.Pods = "temporary", time.Minute
		w.intercept = func(r *http.Request) (int, string) {
			if !strings.HasSuffix(r.URL.Path, "/pods") {
				return 0, ""
			}
			return http.StatusOK, `{"items":[{"metadata":{"namespace":"ns","name":"api-0"},"spec":{"nodeName":"temporary"},
				"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}}]}`
		}
		w.wantError(w.run(), ErrTimeout, "does not exist")
	})
	simulate(t, "the first round outlasts the limit for pods", func(w *world) {
		w.slowAt, w.availableAt = 21*time.Minute, 22*time.Minute
		w.must(w.run())
		w.wantAt("slow at temporary", w.slowAt)
	})
	simulate(t, "each kind of request is repeated after it hangs", func(w *world) {
		seen := map[string]bool{}
		w.intercept = func(r *http.Request) (int, string) {
			w.mu.Lock()
			first := !seen[r.URL.Path]
			seen[r.URL.Path] = true
			w.mu.Unlock()
			if first {
				<-r.Context().Done()
			}
			return 0, ""
		}
		w.must(w.run())
		w.wantOnce(untilSuccess...)
	})
	simulate(t, "the delay follows Join", func(w *world) {
		w.Join = func(ctx context.Context) error { sleep.For(ctx, time.Minute); return context.Cause(ctx) }
		w.must(w.run())
		w.wantAt(success, 90*time.Second)
	})
	simulate(t, "no required pods", func(w *world) {
		w.RequiredPods, w.Replicas, w.podsAt = nil, 1, never
		w.must(w.run())
		w.wantAt(success, 0)
	})
	simulate(t, "no manifest precedes the end of Initialize, where host pools wait for /readyz", func(w *world) {
		w.Initialize = func(ctx context.Context) error { sleep.For(ctx, w.readyAt); return context.Cause(ctx) }
		w.must(w.run())
		w.wantAt("quick at temporary", w.readyAt)
	})
	simulate(t, "termination", func(w *world) {
		w.Timeouts.Termination = time.Minute
		w.intercept = func(r *http.Request) (int, string) {
			if r.URL.Path == "/version" && time.Since(w.began) < 3*time.Minute {
				return http.StatusServiceUnavailable, ""
			}
			return 0, ""
		}
		w.wantError(w.run(), ErrTearDown, "still answers")
		w.must(w.run())
	})
}

func TestInterruption(t *testing.T) {
	simulate(t, "it ends the delay at once and keeps the times", func(w *world) {
		stages := map[Stage]int64{}
		w.OnStage = func(stage Stage, began time.Time) { stages[stage] = began.UnixNano() }
		w.wantError(w.runFor(30*time.Second), context.DeadlineExceeded, "")
		w.wantFiles(runningFiles)
		first := maps.Clone(stages)
		w.must(w.run())
		w.wantAt(success, time.Minute)
		clear(stages)
		w.must(w.run())
		if len(stages) != 11 || stages[StagePods] != first[StagePods] || stages[StageDelay] != first[StageDelay] {
			w.t.Errorf("stages %v, at first %v", stages, first)
		}
	})
	simulate(t, "a resumable error", func(w *world) {
		w.HandOver = func(context.Context) error { return fs.ErrClosed }
		w.Resumable = func(err error) bool { return errors.Is(err, fs.ErrClosed) }
		w.wantError(w.run(), fs.ErrClosed, "")
		w.wantFiles(runningFiles)
	})
	simulate(t, "a failure after an early tear-down does not restart the pods", func(w *world) {
		w.TearDownEarly, w.Timeouts.Manifests = true, 15*time.Second
		w.wantError(w.run(), ErrTimeout, "slow.yaml")
		w.must(w.run())
		w.wantOnce("write /pods/api", "remove /pods/api", "bootstrap-finished at endpoint")
	})
	simulate(t, "changed assets replace the pods", func(w *world) {
		w.wantError(w.runFor(55*time.Second), context.DeadlineExceeded, "")
		w.ID, w.StaticPods = "new", map[string][]byte{"api": []byte("b")}
		w.must(w.run())
		w.wantOnce("write /pods/api", "remove /pods/etcd", "write /pods/api", "hand over")
	})
}

func TestResumedRunRestoresTheFilesThatItNeeds(t *testing.T) {
	interruptAndDelete := func(w *world, at time.Duration, files ...string) {
		w.wantError(w.runFor(at), context.DeadlineExceeded, "")
		for _, file := range files {
			delete(w.files, file)
		}
		w.effects = nil
	}
	simulate(t, "someone deleted the static pods", func(w *world) {
		interruptAndDelete(w, 55*time.Second, "/pods/api", "/pods/etcd")
		w.must(w.run())
		w.wantOnce("write /pods/api", "write /pods/etcd", "slow at temporary", "remove /pods/api", "remove /pods/etcd")
	})
	simulate(t, "a full disk left the tear-down unrecorded", func(w *world) {
		w.TearDownEarly, w.Endpoint = true, nil
		interruptAndDelete(w, 65*time.Second, "/pods/api", "/pods/etcd", "/secrets/key")
		w.must(w.run())
		w.wantOnce("write /secrets/key", "write /pods/api", "slow at temporary", "remove /pods/api", "remove /secrets")
	})
	simulate(t, "nothing is missing", func(w *world) {
		interruptAndDelete(w, 55*time.Second)
		w.must(w.run())
		if slices.Contains(w.effects, "write /secrets/key") {
			w.t.Errorf("effects %q", w.effects)
		}
	})
}

func TestFiles(t *testing.T) {
	simulate(t, "a foreign file stays, even an identical one", func(w *world) {
		w.files["/pods/etcd"], w.files["/secrets/theirs"] = "e", "t"
		w.wantError(w.run(), fs.ErrExist, "/pods/etcd")
		w.wantFiles("/pods/etcd /pods/foreign /secrets/theirs")
	})
	simulate(t, "a file that was replaced between runs stays", func(w *world) {
		w.wantError(w.runFor(time.Second), context.DeadlineExceeded, "")
		w.files["/pods/etcd"] = "edited"
		w.wantError(w.run(), fs.ErrExist, "/pods/etcd")
		w.wantFiles(runningFiles)
	})
	simulate(t, "the tear-down continues after an undeletable file", func(w *world) {
		w.TearDownEarly, w.undeletable = true, "/pods/api"
		w.wantError(w.run(), ErrTearDown, "/pods/api")
		w.wantOnce("remove /pods/etcd", "remove /secrets", "bootstrap-finished at endpoint")
		w.undeletable = ""
		w.must(w.run())
		w.wantFiles("/pods/foreign /state")
	})
}
