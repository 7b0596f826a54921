//go:build integration

package inspect

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/test/internal/manual"
	"opdev.io/guestcluster/test/internal/server"
)

func TestCIKubeconfig(t *testing.T) {
	f, _ := initialized(t)
	file := filepath.Join(t.TempDir(), "ci.kubeconfig")
	// The fixture's own kubeconfig names a proxy without TLS.
	write := "ci-kubeconfig --file " + file + " --kubeconfig " + shared.Kubeconfig
	f.run(1, write+" -n $NS", "namespace $NS has clusterpools")
	f.run(1, write+" -n default", "run: kubectl guestcluster init .*--ci default")
	f.run(1, write+" -n $CI --duration 1m", "10 minutes")
	f.run(1, "ci-kubeconfig -n $CI --file "+file, "pass --server")
	if _, err := os.Stat(file); err == nil {
		t.Fatal("a command that failed has written the file")
	}

	f.eventually("the RoleBindings to take effect", func() bool {
		return f.shell("kubectl auth can-i list clusterleases -n $CI --as system:serviceaccount:$CI:guestcluster-ci || :", "") == "yes\n"
	})
	for _, flags := range []string{"", " --duration 2d"} {
		f.run(0, write+" -n $CI"+flags, `Its token expires at \d{4}-`, "only this machine reaches")
	}
	can := func(request string) string {
		return f.shell("kubectl --kubeconfig "+file+" auth can-i "+request+" || :", "")
	}
	for _, request := range []string{"create clusterleases", "get secrets"} {
		f.match(can(request), "yes")
	}
	for _, request := range []string{"list secrets", "create pods", "get secrets -n $NS", "create clusterleases -n $NS"} {
		f.match(can(request), "no")
	}
}

func TestTheManualsLastingTokenWorksUntilItsSecretIsDeleted(t *testing.T) {
	f, _ := initialized(t)
	f.eventually("the RoleBindings to take effect", func() bool {
		return f.shell("kubectl auth can-i list clusterleases -n $CI --as system:serviceaccount:$CI:guestcluster-ci || :", "") == "yes\n"
	})
	file := filepath.Join(t.TempDir(), "ci.kubeconfig")
	f.run(0, "ci-kubeconfig -n $CI --duration 1d --file "+file+" --kubeconfig "+shared.Kubeconfig, "not shortened")
	status := "status --kubeconfig " + file
	f.run(0, status, "warning: the token in your kubeconfig expires at .* for namespace $CI")

	blocks := manual.Blocks(t, filepath.Join(server.Root(), "docs/use/other-ci.md"), "Create a kubeconfig for the job", "sh")
	local := strings.NewReplacer("team-a", "$CI", "ci.kubeconfig", file, "CLONE", server.Root())
	f.shell(local.Replace(blocks[len(blocks)-1]), "")
	f.run(0, status, "not warning")

	f.shell("kubectl delete secret guestcluster-ci -n $CI", "")
	f.eventually("the token to be refused", func() bool { return f.main(t.Context(), status, io.Discard, io.Discard) != 0 })
}

func TestExternalCIAndPoolsShareNoNamespace(t *testing.T) {
	f := newFixture(t)
	const warning = "External CI apart from pools"
	f.run(0, "init --pools $NS --ci $NS")
	f.match(f.report("-n $NS"), "not "+warning)

	f.run(0, "init --ci $CI")
	f.run(0, "init --pools $CI")
	f.run(1, "ci-kubeconfig -n $CI --file "+filepath.Join(t.TempDir(), "file"), "namespace $CI is enabled for pools")
	f.match(f.report("-n $CI"), "warn +"+warning, "kubectl delete serviceaccount guestcluster-ci -n $CI")
}
