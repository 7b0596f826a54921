//go:build e2e

package upgrade

import (
	"encoding/base64"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// mirrorLoginBeforeProvisioning upgrades when a host instance has a mirror's login in its identity Secret,
// and a quota keeps its step from starting. The new step must give the host that login.
func mirrorLoginBeforeProvisioning(c *cluster) {
	pool := c.startHosts(94)
	c.kubectl("create", "secret", "docker-registry", "mirror-login", "--namespace", c.pools.Name,
		"--docker-server=mirror.example.com", "--docker-username=ci", "--docker-password=sesame")
	template := &pool.Pool.Spec.Template
	template.PullSecretRef = &v1alpha1.LocalReference{Name: "mirror-login"}
	template.ImageMirrors = []v1alpha1.ImageMirror{
		{Source: "registry.example.com", Mirrors: []v1alpha1.ImageLocation{"mirror.example.com"}},
	}
	c.pools.Await("PipelineRun", names, "") // The check's run is deleted a moment after its report.
	// The quota would also keep the host from being reset after a failure.
	deleteQuota := func() { c.kubectl("delete", "quota", "no-pods", "--namespace", c.pools.Name, "--ignore-not-found") }
	c.t.Cleanup(deleteQuota)
	c.kubectl("create", "quota", "no-pods", "--hard=pods=0", "--namespace", c.pools.Name)
	c.pools.Await("ResourceQuota/no-pods", "{.status.hard.pods}", "0")
	c.awaitOthers()
	c.must(pool.CreatePool(c.t.Context()))
	login := base64.StdEncoding.EncodeToString([]byte("ci:sesame"))
	c.pools.Await("Secret", "{.items[*].data.registry-login-0}", login)
	instance := "ClusterInstance/" + pool.Pool.Name + "-0"
	run := c.recordedRunOf(instance)
	c.record()

	c.upgrade()
	c.kubectl("delete", "pipelinerun", run, "--namespace", c.pools.Name) // It has the release's step.
	deleteQuota()
	c.pools.Await(instance, phase, string(v1alpha1.InstanceReady))
	file := c.sh(pool.Machines[0], "cat /etc/containerd/certs.d/registry.example.com/hosts.toml")
	if !strings.Contains(file, "Basic "+login) {
		c.t.Errorf("the host lacks the login:\n%s", file)
	}
	c.kubectl("delete", "clusterpool", pool.Pool.Name, "--namespace", c.pools.Name, "--timeout=5m")
	c.awaitClean(pool)
}
