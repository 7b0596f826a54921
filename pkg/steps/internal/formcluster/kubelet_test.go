package formcluster

import (
	"testing"
	"testing/synctest"

	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestKubeletWithoutAServerIsNotAwaited(t *testing.T) {
	const (
		off    = "kind: KubeletConfiguration\nenableServer: false\n"
		joinOn = "kind: JoinConfiguration\nnodeRegistration: {kubeletExtraArgs: [{name: enable-server, value: 'true'}]}\n"
	)
	for name, tt := range map[string]struct {
		patches string
		index   int
		awaited bool
	}{
		"default":                  {"", 0, true},
		"off":                      {off, 1, false},
		"on loopback":              {"kind: KubeletConfiguration\naddress: 127.0.0.1\n", 0, false},
		"on all addresses":         {"kind: KubeletConfiguration\naddress: 0.0.0.0\n", 0, true},
		"a flag turns it on":       {off + "---\n" + joinOn, 1, true},
		"the flag of another host": {off + "---\n" + joinOn, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := &guest{kubeletOf: "a", kubeletError: "dial tcp 192.0.2.1:10250: connect: connection refused", kubeletStopped: true}
				p := newProvisioner()
				var err error
				if p.cluster, err = kubeadm.New(&v1alpha1.HostTemplate{KubeadmPatches: tt.patches}); err != nil {
					t.Fatal(err)
				}
				if p.api, err = newGuestAPI(&rest.Config{Host: "http://guest.test", Transport: g}); err != nil {
					t.Fatal(err)
				}
				n := &node{Target: hostjob.Target{Name: "a"}, index: tt.index, shell: shellFunc(g.run)}
				if err = p.waitForKubelet(t.Context(), n); (err != nil) != tt.awaited {
					t.Errorf("got %v, want a timeout: %t", err, tt.awaited)
				}
			})
		})
	}
}
