package hostsoftware

import (
	"strings"
	"testing"
)

func TestConfigPathSuitsTheDropIn(t *testing.T) {
	const (
		registry = "[plugins.'io.containerd.cri.v1.images'.registry]\n"
		mirrors  = "mirrors.'docker.io'.endpoint = ['https://mirror.example.com']\n"
		standard = "/etc/containerd/certs.d:/etc/docker/certs.d"
	)
	for _, tt := range []struct {
		config, path string
		hides        bool
	}{
		{"", standard, false},
		{registry + "configs.'example.com'.auth.username = 'ci'", standard, false},
		{registry + "[plugins.'io.containerd.cri.v1.images'.registry.mirrors]", standard, false},
		{registry + "config_path = '/srv/certs:/etc/containerd/certs.d/'", standard, false},
		{registry + "config_path = '/srv/certs'", standard, true},
		{registry + mirrors, "", true},
		{registry + mirrors + "config_path = ''", "", true},
	} {
		config, err := dropIn(tt.config)
		if err != nil || ConfigPath(config) != tt.path || HidesRegistryHosts(config) != tt.hides {
			t.Errorf("%+v: got %q, %t, %v", tt, ConfigPath(config), HidesRegistryHosts(config), err)
		}
	}
	if _, err := dropIn(registry + mirrors + "config_path = '/srv/certs'"); err == nil || !strings.Contains(err.Error(), "remove one") {
		t.Errorf("mirrors with config_path: %v", err)
	}
}
