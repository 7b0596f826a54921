package crcbundle

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var built = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func TestVersionsThatCannotRenew(t *testing.T) {
	for version, want := range map[string]bool{
		"4.19.0": true, "4.19.0-rc.1": true, "4.19.3": true, "4.19.13": true,
		"4.19.14": false, "4.19.30": false, "4.18.2": false, "4.190.1": false, "4.22.7": false,
	} {
		if warning, expired := Check(version, time.Time{}, built); expired != want || (warning != "") != want {
			t.Errorf("%s: expired %t, %q", version, expired, warning)
		}
	}
}

func TestAgeWarnsAndThenExpires(t *testing.T) {
	old, end := time.Date(2027, 2, 2, 3, 4, 5, 0, time.UTC), time.Date(2028, 1, 2, 3, 4, 5, 0, time.UTC)
	times := []time.Time{old.Add(-1), old, end.Add(-1), end}
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		times = append(times, built.AddDate(0, 0, random.IntN(1200)-100))
	}
	for _, now := range times {
		if warning, expired := Check("4.22.7", built, now); (warning == "") != now.Before(old) || expired == now.Before(end) {
			t.Errorf("%s: expired %t, %q", now, expired, warning)
		}
	}
}

func TestPresets(t *testing.T) {
	for _, tt := range []struct {
		preset              v1alpha1.CRCPreset
		version, arch, want string
	}{
		{"", "4.22.7", "arm64", ""},
		{"openshift", "4.22.7", "amd64", ""},
		{"okd", "4.22.0-okd-scos.6", "", ""},
		{"okd", "4.15.0-0.okd-2024-02-23-163410", "amd64", ""},
		{"okd", "", "", ""},
		{"okd", "4.22.0-okd-scos.6", "arm64", "only for amd64"},
		{"okd", "4.22.0", "amd64", "such as 4.22.0-okd-scos.10"},
		{"okd", "4.22.0+okd", "amd64", "such as 4.22.0-okd-scos.10"},
		{"", "4.22.0-okd-scos.6", "amd64", "must be okd"},
		{"microshift", "4.22.0", "amd64", "lacks the operators"},
		{"OKD", "4.22.0-okd-scos.6", "amd64", "must be openshift or okd"},
	} {
		if got := PresetProblem(tt.preset, tt.version, tt.arch); !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

// The versions are those in crc's Makefile.
func TestOKDBundlesExpire(t *testing.T) {
	for version, want := range map[string]bool{"4.19.0-okd-scos.1": true, "4.19.0-okd-scos.19": true, "4.20.0-okd-scos.7": false} {
		if _, expired := Check(version, built, built); expired != want {
			t.Errorf("%s: expired is %t", version, expired)
		}
	}
}
