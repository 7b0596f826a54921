package hosted

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"opdev.io/guestcluster/pkg/steps/step"
)

const manual = "../../../../docs/adr/0077-one-table-judges-hypershifts-conditions.md"

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// line is a row as the manual prints it.
func (r row) line() string {
	kind, status := "HostedCluster", string(r.Bad)
	if r.pool {
		kind = "NodePool"
	}
	if r.Bad == notTrue {
		status = "not True"
	}
	ends := fmt.Sprintf("after %d min", int(r.Grace.Minutes()))
	switch {
	case r.class < stage:
		ends = "never"
	case r.Grace == unlimited:
		ends, r.Code = "at the deadline", step.ExitTimeout
	case r.Grace == atOnce:
		ends = "at once"
	}
	blame := map[int]string{user: "10", infra: "11", step.ExitTimeout: "12"}[r.Code]
	if ends == "never" {
		blame = ""
	}
	return fmt.Sprintf(`(?m)^\| %s \| .*%s.* is %s.* \| %s \| ?%s \|$`, kind, "`"+r.Condition+"`", status, ends, blame)
}

func TestTheManualHasEveryRow(t *testing.T) {
	text := read(t, manual)
	for _, r := range table(&hyperv1.HostedCluster{}) {
		if r.class != ignore && !regexp.MustCompile(r.line()).MatchString(text) {
			t.Errorf("%s has no line %s", manual, r.line())
		}
	}
}

// An update of HyperShift's API must not bring a condition that nobody has looked at.
func TestTheManualGivesEveryConditionAClass(t *testing.T) {
	api, err := exec.Command("go", "list", "-f", "{{.Dir}}", "github.com/openshift/hypershift/api/hypershift/v1beta1").Output()
	if err != nil {
		t.Fatal(err)
	}
	dir := strings.TrimSpace(string(api))
	source := read(t, filepath.Join(dir, "hostedcluster_conditions.go")) + read(t, filepath.Join(dir, "nodepool_conditions.go"))
	conditions := regexp.MustCompile(`(?m)^\s*\w*\s*(?:ConditionType|ImageType|ConflictType) += "(\w+)"`).FindAllStringSubmatch(source, -1)
	if len(conditions) < 50 {
		t.Fatalf("found only %d conditions", len(conditions))
	}
	text := read(t, manual)
	for _, match := range conditions {
		if !strings.Contains(text, "`"+match[1]+"`") {
			t.Errorf("%s lacks the condition %s", manual, match[1])
		}
	}
}

// drawObjects gives some of the table's conditions any status.
func drawObjects(t *rapid.T) (*hyperv1.HostedCluster, *hyperv1.NodePool) {
	cluster, pool := &hyperv1.HostedCluster{}, &hyperv1.NodePool{}
	for _, r := range rapid.SliceOfN(rapid.SampledFrom(table(cluster)), 0, 4).Draw(t, "conditions") {
		status := rapid.SampledFrom([]string{"True", "False", "Unknown", ""}).Draw(t, "status")
		if r.pool {
			pool.Status.Conditions = append(pool.Status.Conditions, hyperv1.NodePoolCondition{Type: r.Condition, Status: corev1.ConditionStatus(status)})
			continue
		}
		cluster.Status.Conditions = append(cluster.Status.Conditions, metav1.Condition{Type: r.Condition, Status: metav1.ConditionStatus(status)})
	}
	return cluster, pool
}

func TestOnlyAStateWithALimitEndsTheWaitAndOnlyAfterThatLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := rapid.SampledFrom([]phase{controlPlane, nodes, release}).Draw(t, "phase")
		cluster, pool := drawObjects(t)
		a := assess(p, cluster, pool)
		limited := a.faults
		if len(limited) == 0 {
			limited = a.stages
		}
		shortest := unlimited
		for _, f := range limited {
			shortest = min(shortest, f.Grace)
		}
		var waited time.Duration
		w := NewWait(io.Discard, func() time.Time { return time.Unix(1e9, 0).Add(waited) })
		for ; waited < time.Hour; waited += time.Minute {
			err := w.during(p, cluster, pool)
			if step.Final(err) != (waited >= shortest) {
				t.Fatalf("after %s of %s: %v", waited, shortest, err)
			}
			endsLate := step.Final(err) && shortest > 0
			if endsLate && !strings.Contains(err.Error(), "provisioning.timeout") {
				t.Fatalf("the error names no setting: %v", err)
			}
		}
	})
}

func TestALongTimeoutExtendsALimitAndANewOrderDoesNot(t *testing.T) {
	var log strings.Builder
	var waited time.Duration
	w := NewWait(&log, func() time.Time { return time.Unix(1e9, 0).Add(waited) })
	w.Timeout = 3 * time.Hour
	names := []string{"a-catalog", "b-catalog", "c-catalog"}
	for ; waited < w.Timeout; waited += time.Minute {
		names = append(names[1:], names[0])
		cluster := &hyperv1.HostedCluster{}
		cluster.Status.Conditions = []metav1.Condition{
			{Type: "Available", Status: no, Message: "Waiting for components to be available: " + strings.Join(names, ", ")},
		}
		if step.Final(w.ForControlPlane(cluster)) {
			break
		}
	}
	if waited != 3*slow || strings.Count(log.String(), "-catalog,") != 2 {
		t.Errorf("the wait ended after %s, with the log:\n%s", waited, &log)
	}
}

// The messages are from controlPlaneComponentsAvailable in openshift/hypershift, before and after commit 7a649a09fc.
func TestCatalogsAreBlamedOnlyIfNothingElseIsUnavailable(t *testing.T) {
	const failure = ". First failure: a-catalog — ImagePullBackOff: cannot pull the image of a-catalog"
	for message, want := range map[string]bool{
		"Waiting for components to be available: a-catalog, b-catalog": true,
		"Waiting for components to be available: a-catalog, router":    false,
		"Waiting for components to be available: router, a-catalog":    false,
		"1 component unavailable: a-catalog":                           true,
		"1 component unavailable: a-catalog" + failure:                 true,
		"2 components unavailable: a-catalog, b-catalog" + failure:     true,
		"2 components unavailable: a-catalog, router" + failure:        false,
		"2 components unavailable: a-catalog, catalog-operator":        false,
	} {
		var log strings.Builder
		cluster := &hyperv1.HostedCluster{}
		cluster.Status.Conditions = []metav1.Condition{{Type: "Available", Status: no, Message: message}}
		err := NewWait(&log, time.Now).ForControlPlane(cluster)
		if got := strings.Contains(log.String(), "Red Hat's catalogs"); got != want {
			t.Errorf("%s: the catalogs are blamed: %t, want %t: %v\n%s", message, got, want, err, &log)
		}
	}
}
