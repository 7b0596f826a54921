package check

import (
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// patches warns of kubeadm patches that a pool accepts, but that lose a value. The pool's condition reports invalid ones.
func (c *checker) patches(pool v1alpha1.ClusterPool) {
	warn := func(field string, warnings []string) {
		for _, warning := range warnings {
			c.add(Warn, "Patches of "+pool.Name, field+warning, "kubectl edit clusterpool "+pool.Name+" -n "+c.Namespace)
		}
	}
	switch t := &pool.Spec.Template; {
	case t.Pod != nil:
		warn("template.pod.", podnode.Warnings(podjob.New(t)))
	case t.Host != nil:
		if cluster, err := kubeadm.New(t.Host); err == nil {
			warn("template.host.", cluster.HostWarnings())
		}
	}
}
