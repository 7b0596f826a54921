package settings

import (
	"flag"
	"io"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/labels"
)

func parseFlags(args ...string) (Values, error) {
	values, flags := Values{Threads: 32}, flag.NewFlagSet("controller", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	values.Bind(flags)
	err := flags.Parse(args)
	return values, err
}

func TestRepeatedFlagsAddUp(t *testing.T) {
	got, err := parseFlags("--route-labels=shard=ci", "--route-labels=team=a",
		"--route-source-ranges=10.0.0.0/16, 100.64.0.0/16", "--route-source-ranges=192.0.2.7",
		"--step-pull-secret=a", "--step-pull-secret=b.c", "--step-pull-secret=a")
	want := Values{
		RouteLabels:       labels.Set{"shard": "ci", "team": "a"},
		RouteSourceRanges: []string{"10.0.0.0/16", "100.64.0.0/16", "192.0.2.7/32"},
		StepPullSecrets:   []string{"a", "b.c"},
		Threads:           32,
	}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("error %v, values (-want +got):\n%s", err, diff)
	}
}

func TestTheFlagSetsTheThreads(t *testing.T) {
	if got, err := parseFlags("--threads-per-controller=1024"); err != nil || got.Threads != 1024 {
		t.Errorf("got %d threads and error %v, want 1024", got.Threads, err)
	}
}

func TestInvalidFlags(t *testing.T) {
	for _, arg := range []string{
		"--route-labels=ci", "--route-labels=a=b c", "--route-labels=guestcluster.opdev.io/instance-uid=x",
		"--route-source-ranges=nodes", "--threads-per-controller=0", "--threads-per-controller=1025",
		"--step-pull-secret=", "--step-pull-secret=a,b", "--step-pull-secret=namespace/a", "--step-pull-secret=A",
	} {
		if _, err := parseFlags(arg); err == nil {
			t.Errorf("%s is accepted", arg)
		}
	}
}
