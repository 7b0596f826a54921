package hypershift

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt/hosted/hostedtest"
	"opdev.io/guestcluster/test/rig/standins/faults"
)

// run runs both steps as the Pipeline does, and returns the error and how long that took on the fake clock.
func (p *provisioning) run() (time.Duration, error) {
	began := p.Now()
	err := p.cluster.Run(p.Context())
	if err == nil {
		err = p.pool.Run(p.Context())
	}
	return p.Now().Sub(began), err
}

func TestAFaultOfTheEnvironmentEndsTheWaitWithItsCause(t *testing.T) {
	// The result that says why a step failed has room for this many bytes.
	const maxFailure = 640
	for fault, want := range map[string]struct {
		code          int
		within        time.Duration
		cause, advice string
	}{
		faults.NoProviderImage:     {step.ExitUser, 8 * time.Minute, "IMAGE_KUBEVIRT_CAPI_PROVIDER", "check --type hcp"},
		faults.WrongPullSecret:     {step.ExitInfra, 31 * time.Minute, "template.pullSecretRef", "Deployment control-plane-operator"},
		faults.NoCatalogs:          {step.ExitUser, 31 * time.Minute, "redhat-operators-catalog", "template.hcp.catalogs"},
		faults.NoSecondRelease:     {step.ExitUser, 3 * time.Minute, ": manifest unknown", "second release"},
		faults.UnreachableBalancer: {step.ExitInfra, 11 * time.Minute, "no route to host", "apiPublishing to NodePort"},
		faults.KubeVirtOutage:      {step.ExitInfra, 11 * time.Minute, "unable to handle the request", "virt-api"},
	} {
		t.Run(filepath.Base(fault), func(t *testing.T) {
			p := newProvisioning(t, fault, egress.Config{})
			p.cluster.ReleaseImage = "quay.io/ocp/release:4.21.3-multi"
			took, err := p.run()
			if step.ExitCode(err) != want.code || took > want.within {
				t.Fatalf("exit code %d after %s: %v", step.ExitCode(err), took, err)
			}
			failure := err.Error()[:min(len(err.Error()), maxFailure)]
			for _, text := range []string{failure, p.Out.String()} {
				if !strings.Contains(text, want.cause) || !strings.Contains(text, want.advice) {
					t.Errorf("want %q and %q in:\n%s", want.cause, want.advice, text)
				}
			}
		})
	}
}

func TestAFaultThatPassesIsWaitedFor(t *testing.T) {
	for fault, lasts := range map[string]time.Duration{faults.KubeVirtOutage: 8 * time.Minute, faults.RouteCollision: time.Minute} {
		t.Run(filepath.Base(fault), func(t *testing.T) {
			p := newProvisioning(t, fault, egress.Config{})
			p.faultFrames = int(lasts/(15*time.Second)) + 1
			took, err := p.run()
			if err != nil || took < lasts {
				t.Errorf("after %s: %v", took, err)
			}
			if strings.Contains(p.Out.String(), "rejected") {
				t.Errorf("the log blames the template:\n%s", p.Out)
			}
		})
	}
}

func TestAPoolCanDoWithoutTheCatalogs(t *testing.T) {
	for _, catalogs := range []string{"None", "Guest"} {
		p := newProvisioning(t, faults.NoCatalogs, egress.Config{})
		err := os.WriteFile(filepath.Join(p.cluster.IdentityDir, "catalogs"), []byte(catalogs), 0o600)
		if err != nil {
			t.Fatal(err)
		}
		p.Expect(p.cluster, 0, "")
	}
}

func TestAllNodesAreBrieflyHealthyBeforeThereIsOne(t *testing.T) {
	p := newProvisioning(t, faults.PrivateCA, egress.Config{})
	p.Expect(p.cluster, 0, "")
	p.API.Put(hostedtest.PoolPath, p.pool.Build())
	p.Watched = hostedtest.PoolPath
	p.ExpectTimeout(p.pool, "")
	if !p.sawHealthyWithoutNodes || strings.Contains(p.Out.String(), "all healthy") {
		t.Errorf("simulated: %t; log:\n%s", p.sawHealthyWithoutNodes, p.Out)
	}
}
