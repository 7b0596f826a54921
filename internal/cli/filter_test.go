package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/yaml"
)

// relayed runs the plugin with the context `the "hub"`, on a cluster whose objects all suggest a command.
func relayed(t *testing.T, line string) string {
	t.Helper()
	const (
		fix    = `"conditions":[{"type":"%s","status":"False","reason":"%s","message":"run: kubectl delete %s"}]`
		failed = `"conditions":[{"type":"Succeeded","status":"False","reason":"Failed"}]`
	)
	pool := `{"metadata":{"namespace":"ci","name":"p","uid":"p"},"spec":{"type":"crc","template":{"crcVersion":"4.22.1"}},
		"status":{` + fmt.Sprintf(fix, "ProvisioningAllowed", "BundleFailed", "ours") + `}}`
	host := `{"metadata":{"namespace":"ci","name":"h"},"status":{"phase":"Quarantined",` + fmt.Sprintf(fix, "Ready", "ResetFailed", "ours") + `}}`
	responses := map[string]string{
		"p": pool, "clusterpools": `{"items":[` + pool + `]}`, "h": host, "hosts": `{"items":[` + host + `]}`,
		"clusterleases": `{"items":[]}`, "clusterinstances": `{"items":[]}`, "resourcequotas": `{"items":[]}`,
		"ended": `{"apiVersion":"guestcluster.opdev.io/v1alpha1","kind":"ClusterLease","metadata":{"namespace":"ci","name":"ended","annotations":{"a":"kubectl delete theirs"}},
			"spec":{"release":true},"status":{"phase":"Released",` + fmt.Sprintf(fix, "Bound", "Released", "ours") + `}}`,
		"p-0":              `{"metadata":{"namespace":"ci","name":"p-0"},"status":{"phase":"Failed","setupRun":{"name":"setup"},` + fmt.Sprintf(fix, "Ready", "SetupFailed", "theirs") + `}}`,
		"crc-4.22.1-amd64": `{"status":{"phase":"Failed","run":{"name":"prepare"}}}`,
		"setup":            `{"metadata":{"namespace":"ci","uid":"r"},"status":{` + failed + `}}`,
		"prepare":          `{"metadata":{"namespace":"guestcluster-bundles","uid":"r"},"status":{` + failed + `}}`,
		"taskruns": `{"items":[{"metadata":{"namespace":"ci","ownerReferences":[{"uid":"r","controller":true}]},
			"status":{` + failed + `,"podName":"pod","steps":[{"name":"s","terminated":{"exitCode":1}}]}}]}`,
		"v1alpha1": `{"resources":[{"name":"clusterleases"}]}`,
		"log":      "+ kubectl delete logged",
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, ok := responses[path.Base(r.URL.Path)]
		if !ok {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, body)
	}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "kubeconfig")
	config := fmt.Sprintf(`{contexts: [{name: the "hub", context: {cluster: c}}], clusters: [{name: c, cluster: {server: %q}}]}`, server.URL)
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECONFIG", file)
	streams, _, stdout, stderr := genericiooptions.NewTestIOStreams()
	Main(t.Context(), append(strings.Fields("kubectl-guestcluster -n ci "+line), `--context=the "hub"`), streams)
	if !strings.Contains(line, " -o ") {
		return stdout.String() + stderr.String()
	}
	// One form for JSON and YAML, which also shows that they are valid.
	document, err := yaml.YAMLToJSON(stdout.Bytes())
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, stdout)
	}
	return strings.ReplaceAll(string(document), `\"`, `"`) + stderr.String()
}

func TestPrintedCommandsHaveTheFlags(t *testing.T) {
	const flag = `--context='the "hub"'`
	const ours, theirs = "kubectl " + flag + " delete ours", "kubectl delete theirs"
	for line, wanted := range map[string][]string{
		"status":                        {ours, "kubectl guestcluster recover " + flag + " --all -n ci"},
		"status -o json":                {ours},
		"status -o yaml":                {ours},
		"describe pool/p":               {ours, "kubectl " + flag + " delete logged"},
		"describe pool/p -o json":       {ours, "kubectl " + flag + " delete logged"},
		"describe instance/p-0":         {theirs, "kubectl delete logged"},
		"describe instance/p-0 -o json": {theirs, "kubectl delete logged"},
		"recover h --dry-run":           {ours},
		"recover h --dry-run -o json":   {ours},
		"release ended -o json":         {ours, theirs},
		"kubeconfig none":               {"'kubectl guestcluster status " + flag + " -n ci'"},
		"describe none":                 {"'kubectl guestcluster status " + flag + " -n ci'"},
		"recover none":                  {"'kubectl guestcluster status " + flag + " -n ci'"},
		"release":                       {"See 'kubectl guestcluster release --help'"},
		"drain none":                    {"'kubectl guestcluster status " + flag + " -n ci'"},
		"release --help":                {"kubectl guestcluster release dev"},
	} {
		got := relayed(t, line)
		for _, want := range wanted {
			if !strings.Contains(got, want) {
				t.Errorf("%s: want %s in:\n%s", line, want, got)
			}
		}
	}
}
