package compat

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"
)

// edit replaces text in testdata/tree.txtar. Want is the report, empty for a compatible edit.
type edit struct{ from, to, want string }

var edits = map[string]map[string]edit{
	"go": {
		"a new function":         {"func Bind(", "func New() {}\nfunc Bind(", ""},
		"an internal rename":     {"Helper", "Other", ""},
		"an unpromised rename":   {"Decide", "Other", ""},
		"an unpromised move":     {"pkg/plan/", "pkg/other/", ""},
		"an import dropped":      {`import _ "opdev.io/guestcluster/pkg/kube"`, "", ""},
		"a name for the example": {"Connect", "Other", "opdev.io/guestcluster/pkg/kube: Connect: removed"},
		"a name for its tests":   {"Serve(", "Other(", "opdev.io/guestcluster/pkg/fakeapi: Serve: removed"},
		"a removed function":     {"func Bind(", "func bind(", "opdev.io/guestcluster/pkg/apis: Bind: removed"},
		"a moved package":        {"pkg/apis/api.go", "pkg/other/api.go", "opdev.io/guestcluster/pkg/apis: removed"},
		"a new interface method": {"Get()", "Get(); List()", "opdev.io/guestcluster/pkg/apis: Client.List: added"},
		"a changed reason":       {"Expired", "Over", `opdev.io/guestcluster/pkg/apis: Reason: value changed from "Expired" to "Over"`},
	},
	"crds": {
		"a new optional object": {"paused:", "host: {required: [a], properties: {a: {default: 1}}}\n          paused:", ""},
		"a new enum value":      {"crc, hcp", "crc, hcp, host", ""},
		"a wider range":         {"minimum: 1, maximum: 9", "maximum: 10", ""},
		"a reworded message":    {"too small", "not positive", ""},
		"an unserved version":   {"served: true", "served: false", "Pool v1: removed"},
		"another scope":         {"Namespaced", "Cluster", "Pool v1: scope Namespaced: removed"},
		"a removed short name":  {"[cp]", "[]", "Pool v1: name cp: removed"},
		"a removed subresource": {"{status: {}}", "{}", "Pool v1: subresource status: removed"},
		"a renamed field":       {"paused:", "suspended:", "Pool v1: .paused: removed"},
		"another type":          {"boolean", "string", `Pool v1: .paused: schema changed from {"type":"boolean"} to {"type":"string"}`},
		"another pattern":       {"a+", "b+", `Pool v1: .params.*: schema changed from {"pattern":"a+"} to {"pattern":"b+"}`},
		"a removed enum value":  {"crc, hcp", "crc", `Pool v1: .type: enum value removed: "hcp"`},
		"a new enum":            {"boolean", "boolean, enum: [true]", "Pool v1: .paused: enum added"},
		"a higher minimum":      {"minimum: 1", "minimum: 2", "Pool v1: .size: minimum value raised to 2"},
		"a shorter item":        {"maxLength: 63", "maxLength: 62", "Pool v1: .names[*]: maximum length lowered to 62"},
		"a new bound":           {"maxItems", "minItems", "Pool v1: .names: minimum items raised to 4"},
		"a smaller map":         {"maxProperties: 8", "maxProperties: 7", "Pool v1: .params: maximum properties lowered to 7"},
		"a new required field":  {"[type]", "[type, size]", "Pool v1: .: newly required: size"},
		"another default":       {"default: 2", "default: 3", "Pool v1: .size: default changed from 2 to 3"},
		"a new defaulted field": {"paused:", "cores: {default: 4}\n          paused:", "Pool v1: .: new field with a default: cores"},
		"a new rule":            {"[{rule:", "[{rule: self.paused}, {rule:", "Pool v1: .: CEL rule added: self.paused"},
		"a changed rule":        {"size > 0", "size > 1", "Pool v1: .: CEL rule added: self.size > 1\nPool v1: .: CEL rule removed: self.size > 0"},
	},
	"tekton": {
		"a new optional param": {"{name: pool}", `{name: pool}, {name: slot, default: ""}`, ""},
		"a first default":      {"{name: pool}", "{name: pool, type: string, default: a}", ""},
		"a renamed Task":       {"name: acquire", "name: take", "Task acquire: removed"},
		"a removed param":      {"{name: pool}, ", "", "Task acquire: param pool: removed"},
		"a new required param": {"{name: pool}", "{name: pool}, {name: slot}", "Task acquire: param slot: newly required"},
		"a removed default":    {", default: 1h", "", "Task acquire: param ttl: newly required"},
		"another default":      {"1h", "2h", `Task acquire: param ttl: default changed from "1h" to "2h"`},
		"another result type":  {"name: lease", "name: lease, type: array", "Task acquire: result lease: type changed from string to array"},
		"a required workspace": {", optional: true", "", "Task acquire: workspace output: newly required"},
		"a renamed result":     {"endpoint", "url", "Pipeline provision: result endpoint: removed"},
	},
	"controller": {
		"a new flag":      {"flag.Parse()", `flag.Bool("x", true, ""); flag.Parse()`, ""},
		"a renamed flag":  {"dry-run", "report", "controller: --dry-run: removed"},
		"another default": {", 32", ", 16", "controller: --threads: default changed from 32 to 16"},
		"another type":    {"flag.Int", "flag.Uint", "controller: --threads: type changed from int to uint"},
	},
	"steps": {
		"a reworded usage": {`"slot", "", ""`, `"slot", "", "which cluster"`, ""},
		"a renamed step":   {`"release"`, `"free"`, "release: removed"},
		"a renamed flag":   {`"slot"`, `"name"`, "release: --name: newly required\nrelease: --slot: removed"},
	},
	"plugin": {
		"a new flag":            {"return status", `status.Flags().Bool("all", false, ""); return status`, ""},
		"a renamed command":     {`"diagnostics"`, `"gather"`, "diagnostics: removed"},
		"a renamed subcommand":  {`"bash"`, `"sh"`, "completion bash: removed"},
		"a removed shorthand":   {`"watch", "w"`, `"watch", ""`, "status: -w: removed"},
		"another flag default":  {`"limit", 10`, `"limit", 20`, "status: --limit: default changed from 10 to 20"},
		"another flag type":     {"Flags().Int(", "Flags().Uint(", "status: --limit: type changed from int to uint"},
		"a newly required flag": {"Rows in a table", "Rows (required)", "status: --limit: newly required"},
		"a flag no longer global": {"root.PersistentFlags()", "root.Flags()",
			"completion bash: --context: removed\ncompletion: --context: removed\ndiagnostics: --context: removed\nstatus: --context: removed"},
	},
	"json": {
		"a new field":             {"Hidden ", "Added bool; Hidden ", ""},
		"a renamed Go field":      {"Free ", "Idle ", ""},
		"a field no longer empty": {"problem,omitempty", "problem", ""},
		"an unprinted field":      {"Hidden int", "Hidden bool", ""},
		"a renamed key":           {`json:"free"`, `json:"idle"`, "status: .pools[].free: removed"},
		"another field type":      {"int32", "string", "status: .pools[].free: type changed from number to string"},
		"a field now omitted":     {`json:"free"`, `json:"free,omitempty"`, "status: .pools[].free: now omitted when empty"},
		"a renamed embedded key":  {`json:"name"`, `json:"id"`, "status: .pools[].name: removed"},
		"a renamed value":         {`"pass"`, `"ok"`, `status: .checks.*="pass": removed`},
		"another encoding":        {"time.Time", "time.Duration", "status: .created: type changed from Time to number"},
		"an end of nesting":       {"[]*Report", "[]string", "status: .children[]: type changed from recursive to string"},
		"an output dropped":       {"PrintStructured(0, Version{})", "", "version: removed"},
	},
	"bootstrap": {
		"a reworded description": {"limit for the pods", "how long to wait", ""},
		"a renamed option":       {"asset-dir", "assets", "start: --asset-dir: removed\nstart: --assets: newly required"},
		"another timeout":        {"time.Hour", "time.Minute", "start: --timeout: default changed from 1h0m0s to 1m0s"},
		"another switch default": {`"early", true`, `"early", false`, "start: --early: default changed from true to none"},
	},
	"metrics": {
		"a new metric":     {"leases phase", "hosts phase\nleases phase", ""},
		"a renamed metric": {"leases phase", "claims phase", "leases: removed"},
		"a renamed label":  {"phase", "state", "leases: label phase: removed\nleases: label state: newly required"},
	},
	"make": {
		"a new target":     {"lint ", `fmt  format it\nlint `, ""},
		"a renamed target": {"lint ", "vet ", "lint: removed"},
	},
}

func TestChecks(t *testing.T) {
	released := editedTree(t, edit{})
	for subject, check := range Checks {
		if len(edits[subject]) == 0 {
			t.Errorf("check %s has no test", subject)
		}
		compare, err := check(released)
		if err != nil {
			t.Fatal(err)
		}
		for name, e := range edits[subject] {
			t.Run(subject+"/"+name, func(t *testing.T) {
				changes, err := compare(editedTree(t, e))
				if err != nil {
					t.Fatal(err)
				}
				if got := strings.Join(changes, "\n"); got != e.want {
					t.Errorf("got %q, want %q", got, e.want)
				}
			})
		}
	}
}

func editedTree(t *testing.T, e edit) string {
	t.Helper()
	text, err := os.ReadFile("testdata/tree.txtar")
	if err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(string(text), e.from); e.from != "" && n != 1 {
		t.Fatalf("%q occurs %d times in the tree, want once", e.from, n)
	}
	files, err := txtar.FS(txtar.Parse([]byte(strings.Replace(string(text), e.from, e.to, 1))))
	if err != nil {
		t.Fatal(err)
	}
	tree := t.TempDir()
	if err := os.CopyFS(tree, files); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join("..", "..", file))
		if err = errors.Join(err, os.WriteFile(filepath.Join(tree, file), text, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return tree
}

func TestChecksRejectAnEmptyRelease(t *testing.T) {
	for subject, check := range Checks {
		if _, err := check(t.TempDir()); err == nil {
			t.Errorf("check %s passed with nothing to compare", subject)
		}
	}
}

func TestUnjustified(t *testing.T) {
	open, unused := Unjustified([]string{"explained", "listed", "new"}, []Justification{{"explained", "why"}, {"listed", " "}, {"reverted", "why"}})
	if diff := cmp.Diff([][]string{{"listed", "new"}, {"reverted"}}, [][]string{open, unused}); diff != "" {
		t.Error(diff)
	}
}

func TestExportWithoutTheReleaseCommit(t *testing.T) {
	repository := t.TempDir()
	if _, err := Output(repository, "git", "init"); err != nil {
		t.Fatal(err)
	}
	if err := Export(repository, Releases[0], t.TempDir()); err == nil || !strings.Contains(err.Error(), "git fetch --unshallow") {
		t.Errorf("got %v, want an error that names the remedy", err)
	}
}
