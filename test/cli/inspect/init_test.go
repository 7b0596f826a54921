//go:build integration

package inspect

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/test/internal/server"
)

const noWrites = "not (?m)^(POST|PUT|PATCH|DELETE)"

func TestInitSatisfiesTheController(t *testing.T) {
	f, _ := initialized(t)
	config, err := shared.ConfigFor("system:serviceaccount:guestcluster-system:guestcluster-controller")
	f.must(err)
	checker := access.New(kubernetes.NewForConfigOrDie(config).AuthorizationV1().SelfSubjectAccessReviews(), clock.RealClock{})
	f.eventually("the controller's permissions", func() bool {
		_, instances, _ := checker.Instances(t.Context(), f.ns, v1alpha1.TypeCRC)
		_, leases, _ := checker.Leases(t.Context(), f.ci)
		return instances && leases
	})
	f.shell("! kubectl auth can-i get secrets -n $CI --as=system:serviceaccount:$CI:pipeline", "")
	f.requests.take()
	f.run(0, "init --pools $NS --ci $CI", "task/acquire-cluster unchanged", "not created|configured", "--allow-pool NAMESPACE/POOL")
	f.match(f.requests.take(), noWrites)
}

func TestInitInstallsEveryLesseeTask(t *testing.T) {
	f, _ := initialized(t)
	files, _ := filepath.Glob(filepath.Join(server.Root(), "tasks/lessee/*.yaml"))
	if len(files) == 0 {
		t.Fatal("no Tasks in tasks/lessee")
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		f.must(err)
		want, err := server.Parse(strings.ReplaceAll(string(text), "ko://", registry))
		f.must(err)
		got, err := shared.Dynamic.Resource(kubeapi.Tasks).Namespace(f.ci).Get(t.Context(), want.GetName(), metav1.GetOptions{})
		f.must(err)
		if diff := cmp.Diff(want.Object["spec"], got.Object["spec"]); diff != "" {
			t.Errorf("%s differs; run hack/update-lessee-tasks.sh:\n%s", file, diff)
		}
	}
}

func TestInitKeepsWhatOthersAdded(t *testing.T) {
	const line = "init --pools $CI --ci $CI"
	for _, flags := range []string{"", " --dry-run", " --dry-run -o json"} {
		f := newFixture(t)
		f.shell("kubectl apply -f -", `---
{apiVersion: v1, kind: Namespace, metadata: {name: $CI, labels: {team: blue}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: pipeline, namespace: $CI}, imagePullSecrets: [{name: quay}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: guestcluster-lessee, namespace: $CI},
 roleRef: {kind: ClusterRole, name: guestcluster-lessee}, subjects: [{kind: User, name: alice}]}`)
		if out := f.run(0, line+flags); flags != "" {
			f.match(f.requests.take(), noWrites)
			f.shell("kubectl apply -f -", out)
		}
		f.run(0, line, "not created|configured")
		f.run(0, line+" -o yaml", "team: blue", "name: quay", "name: alice", "not resourceVersion")
	}
}

func TestInitLeavesForeignObjects(t *testing.T) {
	f := newFixture(t)
	f.shell("kubectl create namespace $CI; kubectl create rolebinding guestcluster-lessee -n $CI --clusterrole=admin --user=alice", "")
	f.apply("apiVersion: tekton.dev/v1, kind: Task, metadata: {namespace: $CI, name: acquire-cluster}, spec: {}", "")
	f.run(1, "init --ci $CI", "binds ClusterRole admin", "acquire-cluster: .*not Guestcluster's", "task/release-cluster created")
	f.match(f.requests.take(), "not PUT")
}

func TestInitAllowsPools(t *testing.T) {
	f, _ := initialized(t)
	f.pool("named", custom+", allowedNamespaces: {matchLabels: {kubernetes.io/metadata.name: first}}", "")
	f.pool("labelled", custom+", allowedNamespaces: {matchLabels: {team: red}}", "")
	f.run(0, "init --ci $CI --allow-pool $NS/p,$NS/named", "clusterpool/p configured", "Pool $NS/named accepts", "not labelled")
	f.run(0, "init --ci third --allow-pool $NS/named --dry-run", `- first\s+- $CI\s+- third`)
	f.run(0, "init --ci $CI --allow-pool $NS/named", "clusterpool/named unchanged")
	f.run(1, "init --ci $CI --allow-pool $NS/labelled,$NS/none", "namespace $CI team=red", "none: the pool does not exist")
}

func TestInitAsANamespaceAdmin(t *testing.T) {
	f := newFixture(t)
	f.apply("apiVersion: v1, kind: Namespace, metadata: {name: $CI}", "")
	// Tekton aggregates its kinds into admin.
	f.apply(`apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: tekton-edit, labels: {rbac.authorization.k8s.io/aggregate-to-admin: "true"}},
 rules: [{apiGroups: [tekton.dev], resources: ["*"], verbs: ["*"]}]`, "")
	admin := f.user("admin", "$CI")
	f.eventually("aggregation", func() bool { return !strings.Contains(f.run(0, "init --ci $CI --dry-run"+admin), "Warning: you") })
	f.run(0, "init --ci $CI"+admin, "task/acquire-cluster created")
	f.run(1, "init --pools $CI"+admin, "Namespace $CI: .*forbidden.*ask a cluster administrator")
	f.run(0, "init --ci $NS --dry-run"+admin, "you cannot read rolebinding/guestcluster-lessee", "image: "+stepImage)
}

func TestUpdatingTheTasksRestoresNoPermission(t *testing.T) {
	f, _ := initialized(t)
	f.shell(`kubectl delete -n $CI rolebinding/guestcluster-lessee-kubeconfig serviceaccount/guestcluster-ci task/load-image
		kubectl patch -n $CI task/acquire-cluster --type=json -p '[{"op":"replace","path":"/spec/steps/0/image","value":"old"}]'`, "")
	f.requests.take()
	f.match(f.result("-n $CI", "Task load-image").Fix, "--tasks-only$")
	f.repair("-n $CI", "Task acquire-cluster", "warn")
	f.match(f.requests.take(), "PUT .*/tasks/acquire-cluster", "POST .*/tasks\n",
		"not (PUT|POST|PATCH) .*/(namespaces|rolebindings|serviceaccounts)(/[^/]*)?\n")
	f.run(0, "init --ci $CI --tasks-only", "not --allow-pool|accepts leases")
	f.run(1, "init --ci $CI --tasks-only --allow-pool $NS/p", "cannot be combined")
	f.run(0, "init --ci $CI", "rolebinding/guestcluster-lessee-kubeconfig created", "serviceaccount/guestcluster-ci created")
}
