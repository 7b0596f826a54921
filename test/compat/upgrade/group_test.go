//go:build e2e

package upgrade

import "fmt"

// These follow acquiringRun. earlyMember takes the namespace of its pool.
const (
	inGroupOfTwo = `
      - {name: group-size, value: "2"}
      - {name: acquire-timeout, value: 45m}`
	earlyMember = `
    - name: acquire-early
      taskRef: {name: acquire-cluster}
      params:
      - {name: pool, value: early-pool}
      - {name: pool-namespace, value: %s}
      - {name: slot, value: early}` + inGroupOfTwo + `
    - name: release-early
      taskRef: {name: release-cluster}
      runAfter: [acquire-early]
      params: [{name: slot, value: early}]`
)

// admittedAndIncompleteGroups keeps two runs whose Tasks wait for the room of a third lease.
// Each has one lease of a group of two, but only one of the groups was ever complete.
func admittedAndIncompleteGroups(c *cluster) {
	c.applyExample("custom-topology/namespace.yaml")
	for _, pool := range []string{customPool, "early-pool"} {
		c.applyExample("custom-topology/pool.yaml", customPool, pool,
			"minSize: 1", "minSize: 0", "warmSpares: 1", "warmSpares: 0", "maxPerNamespace: 2", "maxPerNamespace: 1")
	}
	c.apply(c.ci.Name, c.lesseeTasks)
	c.apply(c.ci.Name, fmt.Sprintf(acquiringRun+inGroupOfTwo, "incomplete", c.pools.Name, ""))
	c.ci.Await("ClusterLease/"+c.ci.LeaseOf("incomplete"), phase, "Pending")
	c.plugin("acquire", c.leaseFlags("job", customPool)...)
	c.apply(c.ci.Name, fmt.Sprintf(acquiringRun+inGroupOfTwo+earlyMember, "admitted", c.pools.Name, "", c.pools.Name))
	c.ci.AwaitGroups()
	c.pools.Await("ClusterInstance", names, customPool+"-0")
	c.awaitOthers()
	c.record()

	c.upgrade()
	c.ci.ServeAdmittedGroup()
	c.ci.Await("PipelineRun/admitted", "{.status.conditions[0].status}", "True")
}
