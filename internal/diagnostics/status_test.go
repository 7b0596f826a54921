package diagnostics

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"
)

var statuses = map[string]struct{ status, want string }{
	"numbers, booleans and four strings stay": {
		`{"replicas":0,"ready":false,"phase":"a","state":"b","reason":"c","message":"d","url":"e","f":[1],"x":null}`,
		`{"message":"d","phase":"a","ready":false,"reason":"c","replicas":0,"state":"b"}`},
	"a Secret's data is left out": {
		`{"atProvider":{"manifest":{"data":{"a":"aHVudGVyMg=="}}},"state":{"a":"hunter2"},"message":["hunter2"]}`, ""},
	"a condition keeps its usual fields": {
		`{"conditions":[{"type":"Ready","status":"False","lastProbeTime":"t","count":2,"a":"b","c":{"d":1}}]}`,
		`{"conditions":[{"count":2,"lastProbeTime":"t","status":"False","type":"Ready"}]}`},
	"credentials are redacted": {
		`{"message":"password=hunter2","password":1234,"eyJhbG.e30":1,"conditions":[{"message":"token: hunter2"}]}`,
		`{"conditions":[{"message":"token: [redacted]"}],"message":"password=[redacted]"}`},
	"conditions can be a map": {
		`{"conditions":{"Synced":{"status":true},"Ready":{"reason":"Broken"}}}`,
		`{"conditions":[{"reason":"Broken","type":"Ready"},{"status":true,"type":"Synced"}]}`},
	"other conditions leave the rest": {`{"conditions":"hunter2","phase":3}`, `{"phase":3}`},
	"a condition can be a string":     {`{"conditions":["hunter2",{"type":"A"}]}`, `{"conditions":[{},{"type":"A"}]}`},
	"a status can be a string":        {`"hunter2"`, ""},
	"a name can be invalid in YAML":   {"{\"\x7f\":1,\"a\":1}", `{"a":1}`},
	"a very large status is marked": {
		`{"message":"` + strings.Repeat("a ", maxStatusBytes) + `"}`, `"[omitted: more than 128 KiB]"`},
}

// savedStatus returns what is saved of a status, as JSON.
func savedStatus(t *testing.T, status string) string {
	var saved struct{ Status json.RawMessage }
	page := strings.NewReader(`{"items":[{"status":` + status + `}]}`)
	_, err := readObjects(page, kind{}, func(document []byte) error { return yaml.Unmarshal(document, &saved) })
	if err != nil {
		t.Fatal(err)
	}
	return string(saved.Status)
}

func TestOnlyPartsOfAStatusAreSaved(t *testing.T) {
	for name, tc := range statuses {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(tc.want, savedStatus(t, tc.status)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// FuzzStatus verifies that no status costs the objects after it, and that no other string is saved.
func FuzzStatus(f *testing.F) {
	for _, tc := range statuses {
		f.Add(tc.status[:min(len(tc.status), 1<<10)])
	}
	f.Fuzz(func(t *testing.T, text string) {
		status := fieldsOf([]byte(text))
		if status == nil {
			status = fields{}
		}
		status["output"] = []byte(`"the canary of this test"`)
		encoded, _ := json.Marshal(status)
		if saved := savedStatus(t, string(encoded)); strings.Contains(saved, "the canary of this test") {
			t.Errorf("%s became %s", encoded, saved)
		}
	})
}
