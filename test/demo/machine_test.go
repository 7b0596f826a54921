package main

import (
	"maps"
	"regexp"
	"testing"
)

func TestPreflightNeedsDebiansKernelPackage(t *testing.T) {
	for name, tt := range map[string]struct {
		release, aptCache string
		status            int
		want              string
	}{
		"Debian without package lists":    {"ID=debian", "exit 100", 0, "^$"},
		"a system with Debian's packages": {"ID=kali", "true", 0, "^$"},
		"Ubuntu":                          {`ID=ubuntu\nID_LIKE=debian`, "exit 100", 2, `(?s)needs Debian's kernel package.*go test \./\.\.\..*make test `},
	} {
		programs := debianRoot("exit 9", "exit 9")
		programs["apt-cache"] = tt.aptCache
		out, status := shell(t, `printf '`+tt.release+`\n' >"$OS_RELEASE"; hack/preflight.sh`, programs)
		if status != tt.status || !regexp.MustCompile(tt.want).MatchString(out) {
			t.Errorf("%s: status %d, output:\n%s", name, status, out)
		}
	}
}

func TestDemoRefusesAnUnprivilegedContainerBeforeCompiling(t *testing.T) {
	programs := debianRoot("exit 9", "exit 9")
	programs["unshare"] = "exit 1"
	out, status := shell(t, "hack/demo.sh pod", programs)
	if status != 2 || !regexp.MustCompile(`^The test cluster creates namespaces.*privileged container`).MatchString(out) {
		t.Errorf("status %d, output:\n%s", status, out)
	}
}

func TestPreflightRefusesAChroot(t *testing.T) {
	for name, tt := range map[string]struct {
		nsenter string
		status  int
		want    string
	}{
		"the root of the mount namespace": {"echo 8:2", 0, "^$"},
		"another root":                    {"echo 8:77", 2, "^The test cluster cannot run in a chroot"},
		"the root cannot be read":         {"echo denied >&2; exit 1", 0, "^$"},
	} {
		programs := debianRoot("exit 9", "exit 9")
		programs["stat"] = "echo 8:2"
		programs["nsenter"] = tt.nsenter
		out, status := shell(t, "hack/preflight.sh", programs)
		if status != tt.status || !regexp.MustCompile(tt.want).MatchString(out) {
			t.Errorf("%s: status %d, output:\n%s", name, status, out)
		}
	}
}

func TestNeedInstallsOnlyWhatIsMissingAndOnlyAsRoot(t *testing.T) {
	const (
		twoMissing = "present absent:its-package /no/such/file:headers"
		advice     = `^need: install these and try again:\n  absent \(Debian package its-package\)\n  /no/such/file \(Debian package headers\)\n`
	)
	aptGet := map[string]string{"apt-get": `echo "apt-get $*" >&2`}
	for name, tt := range map[string]struct {
		user, needs string
		programs    map[string]string
		status      int
		want        string
	}{
		"nothing is missing":   {"1000", "present /dev/null:devices", aptGet, 0, "^$"},
		"root on Debian":       {"0", twoMissing, aptGet, 0, `\napt-get install [^\n]*recommends its-package headers\n$`},
		"a user on Debian":     {"1000", twoMissing, aptGet, 2, advice + "For example: sudo apt-get install its-package headers\n$"},
		"root without apt-get": {"0", twoMissing, nil, 2, advice + "$"},
	} {
		programs := map[string]string{"id": "echo " + tt.user, "present": "true"}
		maps.Copy(programs, tt.programs)
		out, status := shell(t, `PATH=${PATH%%:*} "$BASH" hack/need.sh `+tt.needs, programs)
		if status != tt.status || !regexp.MustCompile(tt.want).MatchString(out) {
			t.Errorf("%s: status %d, output:\n%s", name, status, out)
		}
	}
}

func TestUnitTestsEveryPackageAndInstallsNothing(t *testing.T) {
	out, status := shell(t, "hack/unit.sh", map[string]string{"uname": "echo Darwin", "apt-get": "exit 9", "go": `echo "go $*"; exit 3`})
	if status != 3 || out != "go test ./...\n" {
		t.Errorf("status %d, output:\n%s", status, out)
	}
}
