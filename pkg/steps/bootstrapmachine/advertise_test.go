package bootstrapmachine

import (
	"os"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
)

func TestControlPlanesAdvertiseTheInternalIP(t *testing.T) {
	for name, tt := range map[string]struct {
		data, internalIP string
		serviceCIDRs     []string
		want             bool
	}{
		"the first control plane":      {"init", "192.0.2.7", nil, true},
		"a control plane that joins":   {"join-control-plane", "192.0.2.7", []string{"10.96.0.0/16", "fd00::/108"}, true},
		"a worker":                     {"worker", "192.0.2.7", nil, false},
		"Services that prefer IPv6":    {"init", "192.0.2.7", []string{"fd00::/108", "10.96.0.0/16"}, false},
		"an address that is too local": {"init", "169.254.0.7", nil, false},
	} {
		data, err := os.ReadFile("../../../internal/host/cloudconfig/testdata/" + tt.data + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		b := bootstrapper{data: data, job: hostjob.Machine{Host: hostjob.Target{Claim: &v1alpha1.HostClaim{}}, ServiceCIDRs: tt.serviceCIDRs}}
		config, err := b.render(&sshhost.Facts{HostNodeInfo: v1alpha1.HostNodeInfo{Hostname: "node", InternalIP: tt.internalIP}})
		if err != nil {
			t.Fatal(err)
		}
		var files strings.Builder
		for _, f := range config.Files {
			files.WriteString(f.Content)
		}
		if got := strings.Contains(files.String(), "advertiseAddress: "+tt.internalIP); got != tt.want {
			t.Errorf("%s: advertises the internal IP: %t, want %t", name, got, tt.want)
		}
	}
}
