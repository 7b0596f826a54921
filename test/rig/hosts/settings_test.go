package hosts

import (
	"os"
	"strings"
	"testing"
)

func TestVersionsMatchTheModules(t *testing.T) {
	mod, err := os.ReadFile("../third_party/node/go.mod")
	if err != nil {
		t.Fatal(err)
	}
	for module, version := range map[string]string{
		"github.com/containerd/containerd/v2":    ContainerdVersion,
		"github.com/opencontainers/runc":         RuncVersion,
		"github.com/containernetworking/plugins": CNIPluginsVersion,
	} {
		if !strings.Contains(string(mod), module+" "+version+" ") {
			t.Errorf("the mirror serves %s as %s, but third_party/node pins another version", module, version)
		}
	}
}
