package images

import (
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// KubeRouter describes the stand-in for upstream's image of kube-router, with the program of builds.KubeRouter.
// As upstream's, it has iptables and ipset; its iptables is always the nft variant.
func KubeRouter(program string) Spec {
	const entrypoint, iptables = "/usr/local/bin/kube-router", "/usr/sbin/xtables-nft-multi"
	extensions, _ := filepath.Glob("/usr/lib/*/xtables/*.so") // fails only for a malformed pattern
	return Spec{
		Config: v1.Config{Entrypoint: []string{entrypoint}},
		Files:  map[string]string{entrypoint: program, "/etc/protocols": "/etc/protocols"},
		Tools:  append(extensions, iptables, "/usr/sbin/ipset"),
		Links:  map[string]string{"/usr/sbin/iptables": iptables, "/usr/sbin/iptables-save": iptables, "/usr/sbin/iptables-restore": iptables},
	}
}
