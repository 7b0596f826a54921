//go:build integration

package inspect

import (
	"fmt"
	"net/http"
	"path/filepath"
	"testing"

	"opdev.io/guestcluster/internal/cli/check"
	"opdev.io/guestcluster/test/internal/server"
)

func TestCheckAdmissionPolicy(t *testing.T) {
	f, _ := initialized(t)
	const name, binding = "Admission policy", " validatingadmissionpolicybinding guestcluster-claims "
	const deletion = "Deletion policy"
	file := filepath.Join(server.Root(), "config", "policy", "admission-policy.yaml")
	f.Cleanup(func() { f.shell("kubectl delete --ignore-not-found -f "+file, "") })
	for _, step := range []struct{ command, message string }{
		{"", "it is not installed"},
		{"kubectl delete" + binding, "its binding is missing"},
		{"kubectl patch" + binding + `--type=merge -p '{"metadata":{"labels":{"team":"a"}},"spec":{"validationActions":["Warn","Audit"]}}'`, "lacks the action Deny"},
		{"kubectl patch" + binding + `--type=merge -p '{"spec":{"policyName":"other"}}'`, "names another policy"},
		{"kubectl patch" + binding + `--type=merge -p '{"spec":{"matchResources":{"namespaceSelector":{"matchLabels":{"a":"b"}}}}}'`, "matchResources"},
	} {
		f.shell(step.command, "")
		f.match(f.result("-n $NS", name).Message, step.message)
		f.repair("-n $NS", name, check.Warn, "admission-policy.yaml", file)
	}
	f.has(binding, "team: a", "- Audit")
	// An installation that was upgraded without the newer file has only the first policy.
	f.shell("kubectl delete validatingadmissionpolicy,validatingadmissionpolicybinding guestcluster-deletion", "")
	f.match(f.result("-n $NS", deletion).Message, "it is not installed, so deleting")
	f.repair("-n $NS", deletion, check.Warn, "admission-policy.yaml", file)
	if got := f.result("-n $NS"+f.user("admin", "$NS"), name); got.Status != check.Note {
		t.Errorf("for a namespace's admin: got %+v, want a note", got)
	}

	// Kubernetes 1.29 serves this version without policies.
	next := f.proxy.Config.Handler
	f.proxy.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/apis/admissionregistration.k8s.io/v1" {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"kind":"APIResourceList","resources":[{"name":"validatingwebhookconfigurations"}]}`)
	})
	for _, policy := range []string{name, deletion} {
		got := f.result("-n $NS", policy)
		f.match(fmt.Sprint(got.Status, " ", got.Message, " fix=", got.Fix), "^warn it needs Kubernetes 1.30.* fix=$")
	}
}

// An installation that has passed --strict with the first two policies still passes it.
func TestCheckOnlyNotesTheNewerPolicies(t *testing.T) {
	f, _ := initialized(t)
	file := filepath.Join(server.Root(), "config", "policy", "admission-policy.yaml")
	f.Cleanup(func() { f.shell("kubectl delete --ignore-not-found -f "+file, "") })
	f.shell("kubectl apply -f "+file, "")
	const warning = "Policy for open pools"
	for name, policy := range map[string]string{
		warning:                          "guestcluster-open-pools",
		"Namespace policy for hosts":     "guestcluster-namespace-hosts",
		"Namespace policy for instances": "guestcluster-namespace-instances",
		"Namespace policy for pools":     "guestcluster-namespace-pools",
	} {
		f.shell("kubectl delete validatingadmissionpolicy "+policy, "")
		f.repair("-n $NS", name, check.Note, "admission-policy.yaml", file)
	}
	setActions := func(actions string) {
		f.shell(`kubectl patch validatingadmissionpolicybinding guestcluster-open-pools --type=merge \
			-p '{"spec":{"validationActions":[`+actions+`]}}'`, "")
	}
	setActions(`"Audit"`)
	got := f.result("-n $NS", warning)
	f.match(got.Message+got.Fix, "lacks the action Warn", "not Deny")
	f.repair("-n $NS", warning, check.Note)
	setActions(`"Deny"`)
	f.match(string(f.result("-n $NS", warning).Status), "pass")
}
