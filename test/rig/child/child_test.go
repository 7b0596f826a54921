package child

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

var starters = map[string]func(*exec.Cmd, syscall.Signal) (func() error, error){"tied": startTied, "watched": startWatched}

func TestChildEndsWithAKilledParent(t *testing.T) {
	if start, isParent := starters[os.Getenv("CHILD_STARTER")]; isParent {
		sleeper := exec.Command("sleep", "30")
		sleeper.Stdout = os.Stdout
		if _, err := start(sleeper, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		fmt.Println("started")
		t.Fatal(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	}
	for name := range starters {
		parent := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		parent.Env = append(os.Environ(), "CHILD_STARTER="+name)
		began := time.Now()
		// Output returns when the parent and the child have both closed the pipe.
		out, _ := parent.Output()
		if took := time.Since(began); !strings.HasPrefix(string(out), "started") || took >= 30*time.Second {
			t.Errorf("%s: the child ended after %s; the parent printed %q", name, took, out)
		}
	}
}

func TestWaitReturnsTheChildsStatus(t *testing.T) {
	for name, start := range starters {
		wait, err := start(exec.Command("sh", "-c", "exit 3"), syscall.SIGKILL)
		if err == nil {
			err = wait()
		}
		if err == nil || err.Error() != "exit status 3" {
			t.Errorf("%s: got %v, want exit status 3", name, err)
		}
	}
}
