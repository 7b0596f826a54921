package plan

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestPresetsAndCPURequestsOfTemplates(t *testing.T) {
	for _, tt := range []struct {
		template v1alpha1.ClusterTemplate
		want     string
	}{
		{v1alpha1.ClusterTemplate{CRCPreset: "okd", CRCVersion: "4.22.0-okd-scos.6"}, ""},
		{v1alpha1.ClusterTemplate{CRCPreset: "okd", CRCVersion: "4.22.7"}, "template.crcPreset okd has no version 4.22.7"},
		{v1alpha1.ClusterTemplate{CRCVersion: "4.22.0-okd-scos.6"}, "template.crcPreset must be okd"},
		{v1alpha1.ClusterTemplate{VMCPURequest: new(resource.MustParse("4"))}, ""},
		{v1alpha1.ClusterTemplate{VMCPURequest: new(resource.MustParse("4001m"))}, "template.vmCPURequest 4001m exceeds the VM's 4 cores"},
		{v1alpha1.ClusterTemplate{VMCPURequest: new(resource.MustParse("6")), Cores: 8}, ""},
	} {
		if got := TemplateProblem(v1alpha1.TypeCRC, &tt.template); !strings.HasPrefix(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
	if got := BundleSpecProblem(&v1alpha1.CRCBundleSpec{Preset: "okd", Version: "4.22.7"}); !strings.HasPrefix(got, "spec.preset okd has no version") {
		t.Errorf("a bundle: got %q", got)
	}
}

func TestTheDefaultPresetKeepsSpares(t *testing.T) {
	hash := func(preset v1alpha1.CRCPreset) string {
		hash, err := TemplateHash(&v1alpha1.ClusterPool{Spec: v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeCRC, Template: v1alpha1.ClusterTemplate{CRCPreset: preset}}})
		if err != nil {
			t.Fatal(err)
		}
		return hash
	}
	if hash("") != hash(v1alpha1.PresetOpenShift) || hash("") == hash(v1alpha1.PresetOKD) {
		t.Error("only another distribution may change the hash")
	}
}

// BundleRun differs from Run only in repeating the first kill for memory, while attempts and time remain.
func TestBundleRunRepeatsOneKillForMemory(t *testing.T) {
	random, now, repeated := rand.New(rand.NewPCG(1, 2)), time.Unix(1e9, 0), 0
	for range 2000 {
		b := &v1alpha1.CRCBundle{Status: v1alpha1.CRCBundleStatus{OutOfMemoryRun: []string{"", "earlier"}[random.IntN(2)]}}
		kill, age := []string{"", "step s was OOMKilled"}[random.IntN(2)], time.Duration(random.IntN(80))*time.Minute
		f := RunFacts{Name: "r", State: RunState(random.IntN(int(RunInterrupted) + 1)), Attempt: random.Int32N(maxAttempts), StartedAt: now.Add(-age), Timeout: time.Hour}
		got := BundleRun(b, f, kill, now)
		if f.State == RunFailed && kill != "" && b.Status.OutOfMemoryRun == "" && f.Attempt+1 < maxAttempts && age < time.Hour {
			if repeated++; got.Step != RunRetry || !strings.Contains(got.Message, kill) {
				t.Fatalf("%+v: got %+v", f, got)
			}
		} else if want := Run(f, now); got != want {
			t.Fatalf("%+v: got %+v, want %+v", f, got, want)
		}
	}
	if repeated == 0 {
		t.Error("no case was a first kill")
	}
}
