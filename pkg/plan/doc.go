// Package plan has the decisions of the controller as pure functions. They take facts and return a plan, and use
// no client, clock or context. The effects are in pkg/reconciler.
//
// It is not meant for import by other modules: only pkg/apis, pkg/client and pkg/lessee are.
//
// # Files
//
// A file's prefix names its subject:
//
//	queue_order.go     which leases wait, and in which order
//	queue.go           Queue, which decides one namespace of pools lease by lease
//	queue_pool.go      what a pool has left for the next lease
//	queue_choice.go    which pool is best for a lease
//	queue_room.go      what a budget has left, and the reservations; queue_timeline.go has their arithmetic
//	queue_turn.go      when room is reserved for a start that nobody can estimate
//	queue_spares.go    which spares start, and which are deleted for room in a budget
//	queue_wait.go      what a lease that waits for a budget is told
//	queue_deadlock.go  which run fails if runs wait for each other
//	binding.go         which lease gets which Ready instance of one pool
//	budget.go          how a budget is read and confirmed
//	group*             which groups of leases are admitted
//	pool.go            which instances a pool creates and deletes; pool_* add one concern each
//	lease.go           the next step of a lease; lease_hold.go decides its hold
//	instance*          the next step of an instance; probe.go says when it is probed
//	customrun.go       the next step of a CustomRun
//	template*          a template's hash and its problems
//	exposure*          how a cluster's API is served
//	host*, machine*    inventories, their allocation and resets, and Cluster API's machines
//	bundle*, crc*, hosted*   the types crc and hcp
//
// # Glossary
//
//   - A lease waits while it wants a cluster and has none. [Waits] is the definition. Kueue would call it pending.
//   - A lease is held if it keeps its cluster after a failure, for debugging. [HoldTerm] is that period.
//   - A lease's holder is its PipelineRun, which is called its run here. A run's next lease is one that waits while
//     another of the run has a cluster.
//   - A budget limits the clusters of a namespace, as the quota of a ClusterQueue does. Room is a part of it.
//   - A slot is one of a pool's maxSize instances. A spare is a Ready instance without a lease.
//   - A lease's term is the longest that it can keep a cluster: its TTL, and then a hold.
//   - A reservation is room for a lease that does not fit, from its estimated start. A later lease passes it only if
//     it does not delay that start. That lies between Kueue's StrictFIFO and BestEffortFIFO.
//   - A turn is a period in which room is reserved although the start cannot be estimated.
//   - A circle is a set of runs that wait for each other's clusters. Users see it as the reason Deadlock.
//
// # An example
//
// A budget has 12 cores. A bound lease uses 4 of them, and expires in two hours. Clusters take 10 minutes to provision.
// Three leases wait, in this order:
//
//  1. The first needs 12 cores. It does not fit, so all cores are reserved for it from two hours on.
//  2. The second needs 4 cores for three hours. It fits, but would delay the first, so it gets a reservation after that.
//  3. The third needs 4 cores for an hour. It ends after 70 minutes and delays nobody, so its instance starts now.
//
// If the bound lease had no TTL, the first would have no estimated start. The others would then wait during a turn,
// and start after it.
package plan
