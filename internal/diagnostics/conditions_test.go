package diagnostics

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/client-go/kubernetes/scheme"
)

// apiGroup returns the discovery of a group whose kinds can be listed.
func apiGroup(name string, resources ...string) string {
	var entries []string
	for _, r := range resources {
		entries = append(entries, fmt.Sprintf(`{"resource":%q,"responseKind":{"kind":%[1]q},"verbs":["list"]}`, r))
	}
	const group = `{"metadata":{"name":%q},"versions":[{"version":"v1","resources":[%s]}]}`
	return fmt.Sprintf(group, name, strings.Join(entries, ","))
}

// withGroups adds API groups to a cluster with one pod. custom answers their lists.
func withGroups(custom http.HandlerFunc, groups ...string) http.HandlerFunc {
	builtIn, cluster := regexp.MustCompile(`^/api/|/apps/|/batch/|/clusteroperators$`), busyCluster(0, 1)
	return func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/apis":
			fmt.Fprintf(w, `{"items":[%s]}`, strings.Join(groups, ","))
		case builtIn.MatchString(r.URL.Path):
			cluster(w, r)
		default:
			custom(w, r)
		}
	}
}

func writeItems(w io.Writer, count int) {
	fmt.Fprintf(w, `{"items":[%s{}]}`, strings.Repeat("{},", count-1))
}

func oneItem(w http.ResponseWriter, _ *http.Request) { writeItems(w, 1) }

func collectConditions(t *testing.T, limits Limits, cluster http.HandlerFunc) (saved string, problems []string) {
	t.Helper()
	summary, err := Collect(t.Context(), serve(t, cluster), t.TempDir(), limits)
	if err != nil {
		t.Fatal(err)
	}
	data, _ := os.ReadFile(filepath.Join(summary.Dir, conditionsFile))
	return string(data), summary.Problems
}

func TestEachCustomKindIsSavedOnce(t *testing.T) {
	saved := collectFile(t, conditionsFile, withGroups(oneItem,
		apiGroup("route.openshift.io", "routes"),
		apiGroup("metrics.k8s.io", "pods"),
		apiGroup("gateway.networking.k8s.io", "gateways"),
		`{"metadata":{"name":"example.com"},"versions":[
			{"version":"v2","resources":[
				{"resource":"both","responseKind":{"kind":"Both"},"verbs":["get","list"]},
				{"resource":"reviews","responseKind":{"kind":"Review"},"verbs":["create"]},
				{"resource":"parents","verbs":["list"]}]},
			{"version":"v1","resources":[
				{"resource":"both","responseKind":{"kind":"Both"},"verbs":["list"]},
				{"resource":"olds","responseKind":{"kind":"Old"},"verbs":["list"]}]}]}`))
	want := []string{
		"apiVersion: gateway.networking.k8s.io/v1\nkind: gateways",
		"apiVersion: example.com/v2\nkind: Both",
		"apiVersion: example.com/v1\nkind: Old",
		"apiVersion: route.openshift.io/v1\nkind: routes"}
	if diff := cmp.Diff(want, regexp.MustCompile(`apiVersion: .*\n.*`).FindAllString(saved, -1)); diff != "" {
		t.Error(diff)
	}
}

func TestAllGroupsOfKubernetesAreKnown(t *testing.T) {
	for _, version := range scheme.Scheme.PrioritizedVersionsAllGroups() {
		if !ofKubernetes(version.Group) {
			t.Errorf("kubernetesGroups lacks %s", version.Group)
		}
	}
}

func TestAFailedDiscoveryLeavesTheWorkloads(t *testing.T) {
	for answer, want := range map[string]string{`{"kind":"APIGroupList"}`: "no aggregated discovery", "{": "EOF"} {
		saved, problems := collectConditions(t, Limits{}, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/apis" {
				io.WriteString(w, answer)
				return
			}
			oneItem(w, r)
		})
		if strings.Count(saved, "kind: ") != 4 || len(problems) != 1 || !strings.Contains(problems[0], want) {
			t.Errorf("problems %q, want %q; saved:\n%s", problems, want, saved)
		}
	}
}

func TestManyObjectsDoNotDisplaceFew(t *testing.T) {
	const limit = 1 << 20
	counts := map[string]int{"reports": 5000, "scans": 5000, "widgets": 100, "routes": 1}
	saved, problems := collectConditions(t, Limits{MaxBytes: limit, Timeout: time.Hour}, withGroups(
		func(w http.ResponseWriter, r *http.Request) { writeItems(w, counts[path.Base(r.URL.Path)]) },
		apiGroup("route.openshift.io", "routes"), apiGroup("a.io", "reports", "scans", "widgets")))

	if len(saved) > limit/12 || len(saved) < limit/13 {
		t.Errorf("saved %d bytes, want nearly %d", len(saved), limit/12)
	}
	for name, least := range map[string]int{"reports": 500, "scans": 500, "widgets": 100} {
		if got := strings.Count(saved, name); got < least {
			t.Errorf("saved %d %s, want at least %d", got, name, least)
		}
	}
	want := []string{"conditions of reports.a.io, scans.a.io, routes.route.openshift.io: reached the size limit"}
	if diff := cmp.Diff(want, problems); diff != "" {
		t.Error(diff)
	}
}

func TestListsThatHangLeaveTheOthers(t *testing.T) {
	resources := append(strings.Fields("a b c d e f g h"), "widgets")
	saved, problems := collectConditions(t, Limits{Timeout: 48 * time.Second}, withGroups(
		func(w http.ResponseWriter, r *http.Request) {
			switch path.Base(r.URL.Path) {
			case "widgets":
				oneItem(w, r)
				return
			case "a":
				io.WriteString(w, `{"items":[{},`)
				w.(http.Flusher).Flush()
			}
			<-r.Context().Done()
		}, apiGroup("x.io", resources...)))

	if !strings.Contains(saved, "kind: a\n") || !strings.Contains(saved, "kind: widgets\n") {
		t.Errorf("saved:\n%s", saved)
	}
	want := []string{"conditions of a.x.io, b.x.io, c.x.io, d.x.io, e.x.io, and 3 more: the list took more than 2s"}
	if diff := cmp.Diff(want, problems); diff != "" {
		t.Error(diff)
	}
}

func TestConditionsEndAfterASixthOfTheTime(t *testing.T) {
	var resources []string
	for i := range 100 {
		resources = append(resources, fmt.Sprint("kind", i))
	}
	hang := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
	cluster := withGroups(hang, apiGroup("x.io", resources...))
	_, problems := collectConditions(t, Limits{Timeout: 12 * time.Second}, cluster)
	if len(problems) != 2 || !strings.HasSuffix(problems[1], "more: reached their sixth of the time limit") {
		t.Errorf("problems are %q", problems)
	}
}

func TestConditionsComeBetweenTheEndsAndTheStartsOfLogs(t *testing.T) {
	requests, cluster := make(chan string, 10), withGroups(oneItem, apiGroup("x.io", "widgets"))
	collectFile(t, conditionsFile, func(w http.ResponseWriter, r *http.Request) {
		switch name := path.Base(r.URL.Path); name {
		case "log":
			requests <- fmt.Sprint("only the end: ", r.URL.Query().Has("tailLines"))
			io.WriteString(w, numbered(0, 2*logLines))
			return
		case "widgets":
			requests <- name
		}
		cluster(w, r)
	})
	close(requests)
	var got []string
	for request := range requests {
		got = append(got, request)
	}
	if want := []string{"only the end: true", "widgets", "only the end: false"}; !slices.Equal(got, want) {
		t.Errorf("requests are %q, want %q", got, want)
	}
}

func liveBytes() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// The release step has 128 MiB, and one page of a list can be as large.
func TestAPageOfLargeObjectsIsNotHeldInMemory(t *testing.T) {
	large := []byte(`{"status":{"report":"` + strings.Repeat("x", 1<<20) + `"}},`)
	before := liveBytes()
	saved, problems := collectConditions(t, Limits{Timeout: time.Hour}, withGroups(
		func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, `{"items":[`)
			for range 99 {
				w.Write(large)
			}
			if held := liveBytes() - before; held > 16<<20 {
				t.Errorf("the collection holds %d MiB", held>>20)
			}
			io.WriteString(w, `{}]}`)
		}, apiGroup("x.io", "reports")))
	if got := strings.Count(saved, "kind: reports"); got != 100 {
		t.Errorf("saved %d objects, want 100; problems: %q", got, problems)
	}
}

func TestAnEndlessObjectCostsOneLine(t *testing.T) {
	_, problems := collectConditions(t, Limits{Timeout: time.Hour}, withGroups(
		func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, `{"items":[{"spec":"`+strings.Repeat("x", 2*maxPageBytes)+`"}]}`)
		}, apiGroup("x.io", "reports")))
	if len(problems) != 1 || !strings.HasPrefix(problems[0], "conditions of reports.x.io: ") {
		t.Errorf("problems are %q", problems)
	}
}
