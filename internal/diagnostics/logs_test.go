package diagnostics

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"k8s.io/client-go/rest"
	"pgregory.net/rapid"
)

const cutNote = "[earlier lines omitted]\n"

// numbered returns a log of 50 bytes a line. As with the kubelet's timestamps, no line repeats.
func numbered(first, count int) string {
	var log strings.Builder
	for i := range count {
		fmt.Fprintf(&log, "2026-01-02T03:04:05.%09dZ it was reconciled.\n", first+i)
	}
	return log.String()
}

// ending returns what remains of numbered(0, count) if its start does not fit.
func ending(count int) string { return cutNote + numbered(count-2000, 2000) }

// writeTail answers as a kubelet does, which counts each 16 KiB of a longer line as a line.
func writeTail(w io.Writer, r *http.Request, log string) {
	var records []string
	for line := range strings.Lines(log) {
		for ; len(line) > 16<<10; line = line[16<<10:] {
			records = append(records, line[:16<<10])
		}
		records = append(records, line)
	}
	if count, err := strconv.Atoi(r.FormValue("tailLines")); err == nil {
		records = records[max(len(records)-count, 0):]
	}
	io.WriteString(w, strings.Join(records, ""))
}

// talkingCluster has a healthy pod for each log. The keys have the form NAMESPACE/POD. Each namespace has
// a node of its own.
func talkingCluster(logs map[string]string) http.HandlerFunc {
	const row = `{"object":{"metadata":{"namespace":%q,"name":%q},"spec":{"nodeName":%[1]q},` +
		`"status":{"containerStatuses":[{"name":"app","ready":true,"state":{"running":{}}}]}}}`
	return func(w http.ResponseWriter, r *http.Request) {
		var rows []string
		switch parts := strings.Split(r.URL.Path, "/"); path.Base(r.URL.Path) {
		case "log":
			writeTail(w, r, logs[parts[4]+"/"+parts[6]])
			return
		case "pods":
			for _, key := range slices.Sorted(maps.Keys(logs)) {
				rows = append(rows, fmt.Sprintf(row, path.Dir(key), path.Base(key)))
			}
		}
		fmt.Fprintf(w, `{"rows":[%s]}`, strings.Join(rows, ","))
	}
}

// collectLogs returns the saved logs by NAMESPACE/POD, and checks the size of all files.
func collectLogs(t *testing.T, limits Limits, cluster http.HandlerFunc) (map[string]string, Summary) {
	t.Helper()
	summary, err := Collect(t.Context(), serve(t, cluster), t.TempDir(), limits)
	if err != nil {
		t.Fatal(err)
	}
	logs, files := map[string]string{}, os.DirFS(summary.Dir)
	var size int64
	err = fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || name == summaryFile {
			return err
		}
		data, err := fs.ReadFile(files, name)
		size += int64(len(data))
		if name, isLog := strings.CutPrefix(name, "logs/"); isLog {
			logs[strings.TrimSuffix(name, "/app.log")] = string(data)
		}
		return err
	})
	if err != nil || size != summary.Bytes || size > cmp.Or(limits.MaxBytes, DefaultMaxBytes) {
		t.Errorf("error %v; the files have %d bytes, with %+v and %+v", err, size, limits, summary)
	}
	return logs, summary
}

// wantLogs prints only an outline of a log that differs.
func wantLogs(t *testing.T, got, want map[string]string) {
	t.Helper()
	outline := func(logs map[string]string) map[string]string {
		outlines := map[string]string{}
		for key, log := range logs {
			outlines[key] = fmt.Sprintf("%d bytes: %.60q ... %q", len(log), log, log[max(len(log)-60, 0):])
		}
		return outlines
	}
	if !maps.Equal(got, want) {
		t.Errorf("the logs differ (-want +got):\n%s", gocmp.Diff(outline(want), outline(got)))
	}
}

func TestHowMuchOfEachLogIsSaved(t *testing.T) {
	type logs = map[string]string
	short, long, huge := numbered(0, 2000), numbered(0, 3000), numbered(0, 50000)
	wide := strings.Repeat("wide ", 4<<10) + "\n"
	const key = "1 -----BEGIN EC PRIVATE KEY-----\n2 hunter2\n3 -----END EC PRIVATE KEY-----\n"
	for name, tt := range map[string]struct{ logs, want logs }{
		"a workload's log is whole": {logs{"shop/a": long}, logs{"shop/a": long}},
		"a log can take most of the size limit": {
			logs{"shop/a": huge, "shop/b": long}, logs{"shop/a": huge, "shop/b": long},
		},
		"a system pod's log is cut, and says so": {
			logs{"kube-system/a": long, "kube-system/b": short, "openshift-dns/a": numbered(0, 2001)},
			logs{"kube-system/a": ending(3000), "kube-system/b": short, "openshift-dns/a": ending(2001)},
		},
		"an operator of OperatorHub is a workload": {
			logs{"openshift-operators/a": long}, logs{"openshift-operators/a": long},
		},
		"a line that the kubelet counts twice does not hide the cut": {
			logs{"kube-system/a": long + wide}, logs{"kube-system/a": cutNote + numbered(1001, 1999) + wide},
		},
		"a log beyond the size limit keeps its end, and leaves the room to others": {
			logs{"shop/a": numbered(0, 100000), "shop/b": long}, logs{"shop/a": ending(100000), "shop/b": long},
		},
		"of two large logs, the first gets the room": {
			logs{"shop/a": huge, "shop/b": huge}, logs{"shop/a": huge, "shop/b": ending(50000)},
		},
		"the start of a log is redacted": {
			logs{"shop/a": "\x1b[1mpassword\x1b[0m=hunter2\n" + key + long},
			logs{"shop/a": "password=[redacted]\n1 [redacted]\n" + long},
		},
		"a PEM header without its end hides no other line": {
			logs{"shop/a": "no -----BEGIN CERTIFICATE----- found\n" + long},
			logs{"shop/a": "no [redacted]\n" + long},
		},
		"a line that is too long for the memory leaves the end": {
			logs{"shop/a": strings.Repeat("wide ", 300<<10) + "\n" + long}, logs{"shop/a": ending(3000)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, _ := collectLogs(t, Limits{MaxBytes: 4 << 20}, talkingCluster(tt.logs))
			wantLogs(t, got, tt.want)
		})
	}
}

func TestTalkativePodsDisplaceNoOtherLog(t *testing.T) {
	talk, logs, want := numbered(0, 12000), map[string]string{}, map[string]string{}
	for i := range 30 {
		key := fmt.Sprintf("%s/pod-%02d", []string{"shop", "kube-system"}[i/20], i)
		logs[key], want[key] = talk, ending(12000)
	}
	want["shop/pod-00"], want["shop/pod-01"] = talk, talk
	var rereads atomic.Int32
	got, summary := collectLogs(t, Limits{MaxBytes: 4 << 20}, func(w http.ResponseWriter, r *http.Request) {
		if path.Base(r.URL.Path) == "log" && !r.URL.Query().Has("tailLines") {
			rereads.Add(1)
		}
		talkingCluster(logs)(w, r)
	})
	wantLogs(t, got, want)
	if n := rereads.Load(); n > 20+3 || len(summary.Problems) > 0 {
		t.Errorf("got %d requests for whole logs, and the problems %q", n, summary.Problems)
	}
}

func TestALogKeepsItsEndIfItsStartCannotBeRead(t *testing.T) {
	long := numbered(0, 3000)
	cluster := talkingCluster(map[string]string{"shop/a": long, "store/b": long})
	sending := func(log string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, log) }
	}
	for name, answer := range map[string]http.HandlerFunc{
		"the pod is deleted":          http.NotFound,
		"the container has restarted": sending(numbered(3000, 5)),
		"the log ends early":          sending(numbered(0, 500)),
		"the log stalls": func(w http.ResponseWriter, r *http.Request) {
			io.WriteString(w, numbered(0, 500))
			<-r.Context().Done()
		},
		"the log never ends": func(w http.ResponseWriter, r *http.Request) {
			for i := 3000; r.Context().Err() == nil; i += 100 {
				io.WriteString(w, numbered(i, 100))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			limits := Limits{MaxBytes: 4 << 20, Timeout: 18 * time.Second}
			got, summary := collectLogs(t, limits, func(w http.ResponseWriter, r *http.Request) {
				if strings.HasSuffix(r.URL.Path, "/a/log") && !r.URL.Query().Has("tailLines") {
					answer(w, r)
					return
				}
				cluster(w, r)
			})
			wantLogs(t, got, map[string]string{"shop/a": ending(3000), "store/b": long})
			if len(summary.Problems) > 0 {
				t.Errorf("got the problems %q", summary.Problems)
			}
		})
	}
}

// collectSlowly collects ten long logs on the simulated clock. key formats their numbers as NAMESPACE/POD, and hangs
// selects the requests that never end.
func collectSlowly(
	t *testing.T, key string, hangs func(http.ResponseWriter, *http.Request) bool,
) (Summary, time.Duration) {
	logs := map[string]string{}
	for i := range 10 {
		logs[fmt.Sprintf(key, i)] = numbered(0, 3000)
	}
	server := httptest.NewTestServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if path.Base(r.URL.Path) == "log" && hangs(w, r) {
			<-r.Context().Done()
			return
		}
		talkingCluster(logs)(w, r)
	}))
	c, err := collectorFor(&rest.Config{Transport: server.Client().Transport, Host: "http://localhost"}, Limits{})
	if err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	summary, err := c.run(t.Context(), t.TempDir(), c.collect)
	if err != nil {
		t.Fatal(err)
	}
	return summary, time.Since(start)
}

// The step release gives each lease an equal part of one time limit, so a lease must not use all of its part.
func TestWholeLogsLeaveAPartOfTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		summary, took := collectSlowly(t, "shop-%d/a", func(w http.ResponseWriter, r *http.Request) bool {
			w.(http.Flusher).Flush()
			return !r.URL.Query().Has("tailLines")
		})
		if len(summary.Problems) > 0 || took != 100*time.Second {
			t.Errorf("got %+v after %s on the simulated clock", summary, took)
		}
		got, want := map[string]string{}, map[string]string{}
		for i := range 10 {
			key := fmt.Sprintf("shop-%d/a", i)
			data, _ := os.ReadFile(path.Join(summary.Dir, "logs", key, "app.log"))
			got[key], want[key] = string(data), ending(3000)
		}
		wantLogs(t, got, want)
	})
}

func TestABrokenTransferIsMarked(t *testing.T) {
	got, summary := collectLogs(t, Limits{}, func(w http.ResponseWriter, r *http.Request) {
		if path.Base(r.URL.Path) == "log" {
			w.Header().Set("Content-Length", "1000")
		}
		talkingCluster(map[string]string{"shop/a": "first\nsec"})(w, r)
	})
	wantLogs(t, got, map[string]string{"shop/a": "first\nsec\n[the transfer of this log broke off]\n"})
	if len(summary.Problems) != 1 {
		t.Errorf("got the problems %q", summary.Problems)
	}
}

func TestTheStartAndTheEndOfALogMakeTheWhole(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var lines []string
		for i, text := range rapid.SliceOf(rapid.StringMatching(`[a ]{0,20}`)).Draw(t, "lines") {
			lines = append(lines, fmt.Sprintf("%04d %s\n", i, text))
		}
		log := strings.TrimSuffix(strings.Join(lines, ""), rapid.SampledFrom([]string{"", "\n"}).Draw(t, "missing"))
		count, room := rapid.IntRange(1, 10).Draw(t, "count"), rapid.IntRange(0, 200).Draw(t, "room")
		wantStart := strings.Join(lines[:max(len(lines)-count, 0)], "")
		end := &tail{data: []byte(log)}
		end.keepLines(count)
		saved, cut := strings.CutPrefix(end.String(), cutNote)
		if wantStart+saved != log || cut != (wantStart != "") {
			t.Fatalf("the end is %q", end)
		}
		if cut {
			var start strings.Builder
			err := copyStart(&start, strings.NewReader(log+"\nnewer\n"), saved, int64(room))
			fits := len(wantStart) <= room
			if fits != (err == nil) || start.Len() > room || fits && start.String() != wantStart {
				t.Fatalf("got the start %q and %v", &start, err)
			}
		}
	})
}

func TestANodeThatStopsAnsweringCostsOneRequest(t *testing.T) {
	for name, hangs := range map[string]func(*http.Request) bool{
		"among the ends": func(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "/9/log") },
		"after the ends": func(*http.Request) bool { return false },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, took := collectSlowly(t, "shop/%d", func(_ http.ResponseWriter, r *http.Request) bool {
					return hangs(r) || !r.URL.Query().Has("tailLines")
				})
				if took != DefaultTimeout/6 {
					t.Errorf("it took %s on the simulated clock", took)
				}
			})
		})
	}
}

func TestANodeThatSendsSlowlyCostsOneRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		summary, took := collectSlowly(t, "shop/%d", func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Query().Has("tailLines") {
				return false
			}
			io.WriteString(w, numbered(0, 500))
			w.(http.Flusher).Flush()
			return true
		})
		if len(summary.Problems) > 0 || took != DefaultTimeout/6 {
			t.Errorf("got %+v after %s on the simulated clock", summary, took)
		}
	})
}

func TestACredentialIsRemovedWhereverALogIsParted(t *testing.T) {
	full := strings.Repeat("Q2Fu", 16)
	key := "1 -----BEGIN EC PRIVATE KEY-----\n2 " + full + "\n3 " + full + "\n4 hunter2=\n" +
		"5 -----END EC PRIVATE KEY-----\n"
	narrow := "1 -----BEGIN X-----\n2 hunter2\n3 -----END X-----\n"
	announced := "1 Using certificate key:\n2 " + strings.Repeat("5e", 32) + "\n"
	logs := map[string]string{}
	for i := range 6 {
		logs[fmt.Sprint("shop/cut-", i)] = numbered(0, 10) + key + numbered(10, logLines-i)
		escaped := strings.ReplaceAll(key, full, strings.Repeat(`Q2FuQ2Fu\/`, 8))
		logs[fmt.Sprint("shop/escaped-", i)] = numbered(0, 10) + escaped + numbered(10, logLines-i)
		start := numbered(0, blockBytes/50-1) + strings.Repeat(".", 10*i) + "\n"
		logs[fmt.Sprint("shop/key-", i)] = start + narrow + numbered(1000, 3000)
		logs[fmt.Sprint("shop/hex-", i)] = start + announced + numbered(1000, 3000)
	}
	got, _ := collectLogs(t, Limits{}, talkingCluster(logs))
	for name := range logs {
		whole := strings.HasPrefix(got[name], numbered(0, 10))
		if leak := regexp.MustCompile(`Q2Fu|hunter2|5e5e`).FindString(got[name]); leak != "" || !whole {
			t.Errorf("%s shows %q, and begins with %.50q", name, leak, got[name])
		}
	}
}

// CRI-O starts a record after each write of the program, and the kubelet counts each record as a line.
func TestABufferedWriterDoesNotHideTheCut(t *testing.T) {
	long := numbered(0, 3000)
	got, _ := collectLogs(t, Limits{}, func(w http.ResponseWriter, r *http.Request) {
		count, err := strconv.Atoi(r.FormValue("tailLines"))
		if err != nil {
			talkingCluster(map[string]string{"shop/a": long, "kube-system/a": long})(w, r)
			return
		}
		var records []string
		for write := range slices.Chunk([]byte(long), 1<<10) {
			records = slices.AppendSeq(records, strings.Lines(string(write)))
		}
		io.WriteString(w, strings.Join(records[len(records)-count:], ""))
	})
	wantLogs(t, got, map[string]string{"shop/a": long, "kube-system/a": ending(3000)})
}
