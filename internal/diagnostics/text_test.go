package diagnostics

import (
	"io"
	"io/fs"
	"net/http"
	"os"
	"path"
	"strings"
	"testing"
)

func TestNamesContentAndProblemsStayText(t *testing.T) {
	const controls = "\x1b\u009b\u202e"
	summary, err := Collect(t.Context(), serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch path.Base(r.URL.Path) {
		case "pods":
			io.WriteString(w, `{"rows":[{"object":{"metadata":{"namespace":"a\u001b[2J","name":"b\n\u202e"},
				"status":{"containerStatuses":[{"name":"c\u001b","state":{"running":{}}}]}}}]}`)
		case "log":
			io.WriteString(w, "\x1b[1mpassword\x1b[0m=hunter2 "+controls+"\n")
		default:
			http.Error(w, "broken"+controls, http.StatusInternalServerError)
		}
	}), t.TempDir(), Limits{})
	if err != nil {
		t.Fatal(err)
	}
	all, files := summary.String(), os.DirFS(summary.Dir)
	err = fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, err error) error {
		content, _ := fs.ReadFile(files, name) // a directory has none
		all += name + "\n" + string(content)
		return err
	})
	if err != nil || strings.ContainsAny(all, controls) || strings.Contains(all, "hunter2") ||
		!strings.Contains(all, "HTTP 500: broken") || !strings.Contains(all, "logs/a%1B%5B2J/b%0A%E2%80%AE/c%1B.log") {
		t.Errorf("error %v, saved %q", err, all)
	}
}
