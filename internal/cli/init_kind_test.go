package cli

import (
	"os"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestInitFromKindNamesOpenShiftIfThePoolEnforcesPolicies(t *testing.T) {
	t.Setenv("KUBECONFIG", "missing")
	for networking, want := range map[string]int{"{}": 1, "{disableDefaultCNI: true}": 0} {
		streams, in, out, errOut := genericiooptions.NewTestIOStreams()
		in.WriteString("{kind: Cluster, apiVersion: kind.x-k8s.io/v1alpha4, networking: " + networking + "}")
		status := Main(t.Context(), strings.Fields("plugin init --from-kind -"), streams)
		notes := regexp.MustCompile(`(?m)^Note: .*OpenShift`).FindAllString(errOut.String(), -1)
		enforced := strings.Count(out.String(), "  networkPolicies: Enforce\n")
		if status != 0 || [2]int{len(notes), enforced} != [2]int{want, want} {
			t.Errorf("networking %s: status %d, want %d notes and policies in\n%s%s", networking, status, want, errOut, out)
		}
	}
}

func TestInitFromKind(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("KUBECONFIG", "missing")
	const policy, key = "rules:\r\n\t- level: \u202eNone # kubectl get pods\r\n", "-----BEGIN PRIVATE KEY-----"
	for name, content := range map[string]string{"audit.yaml": policy, "a b.pem": key} {
		if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	run := func(args string) (status int, stdout, stderr string) {
		streams, in, out, errOut := genericiooptions.NewTestIOStreams()
		in.WriteString(`{kind: Cluster, apiVersion: kind.x-k8s.io/v1alpha4, name: my.app, networking: {ipFamily: dual}, nodes: [{extraMounts: [
			{hostPath: audit.yaml, containerPath: /etc/audit.yaml}, {hostPath: a b.pem, containerPath: /etc/a.pem}, {hostPath: "new\nkind: Line", containerPath: /a}]}]}`)
		return Main(t.Context(), strings.Fields("plugin init "+args), streams), out.String(), errOut.String()
	}
	status, stdout, stderr := run("--from-kind - -n pods --image kindest/node:v1.35.0")
	documents := strings.Split(stdout, "\n---\n")
	if status != 0 || len(documents) != 3 || strings.Contains(stdout+stderr, key) {
		t.Fatalf("status %d\n%s%s", status, stdout, stderr)
	}
	if want := "# " + strings.ReplaceAll(strings.TrimSpace(stderr), "\n", "\n# "); documents[0] != want {
		t.Errorf("the comments are\n%s\nwant\n%s", documents[0], want)
	}
	for _, want := range []string{"Not carried over: ip-family: ", "--kind-accept ip-family,mounts\n", "kubectl create secret generic my-app-files -n pods '--from-file=a.pem=a b.pem'"} {
		if !strings.Contains(stderr, want) {
			t.Errorf("missing %q in\n%s", want, stderr)
		}
	}
	var files corev1.ConfigMap
	if err := yaml.UnmarshalStrict([]byte(documents[1]), &files); err != nil || files.Data["audit.yaml"] != policy {
		t.Errorf("got %q, %v", files.Data, err)
	}
	var pool v1alpha1.ClusterPool
	if err := yaml.UnmarshalStrict([]byte(documents[2]), &pool); err != nil || pool.Namespace+"/"+pool.Name != "pods/my-app" || pool.Spec.Template.Pod.Image != "docker.io/kindest/node:v1.35.0" {
		t.Errorf("%v\n%s", err, documents[2])
	}
	for args, want := range map[string]string{
		"--from-kind - --pools a": "only prints a pool", "--image a": "need --from-kind", "--from-kind missing": "no such file",
		"--from-kind audit.yaml": "audit.yaml: could not determine", "--from-kind - --name A": "not a name for a pool",
		"--from-kind=": "--from-kind needs a file", "--pools a --image a": "need --from-kind",
	} {
		if status, stdout, stderr := run(args); status != 1 || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("%s: status %d, %q, %q; want %s", args, status, stdout, stderr, want)
		}
	}
}
