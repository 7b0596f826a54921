//go:build integration

package cel_test

import (
	"testing"
)

var selectorLeases = kind{resource: "clusterleases", base: `
kind: ClusterLease
spec: {poolSelector: {matchLabels: {tier: small}}}`}

func TestLeaseSelector(t *testing.T) {
	const inPool = "poolRef: {namespace: ns, name: a}\n"
	run(t, selectorLeases, []row{
		{name: "the base is accepted"},
		{name: "all pools of a namespace", with: "spec: {poolSelector: {matchLabels: null, namespace: clusters}}"},
		{name: "in a group", with: "spec: {groupSize: 2}", refused: "a lease with groupSize must name its pool"},
		{name: "with a pool", with: "spec: {poolRef: {name: p}}", refused: "set either poolRef or poolSelector"},
		{name: "In without values", with: "spec: {poolSelector: {matchExpressions: [{key: a, operator: In}]}}", refused: "In and NotIn need values"},
		{name: "a namespace that cannot exist", with: "spec: {poolSelector: {namespace: a.b}}", refused: "spec.poolSelector.namespace"},
		{name: "changed", update: "spec: {poolSelector: {matchLabels: {tier: large}}}", refused: "poolSelector is immutable"},
		{name: "its namespace changed", update: "spec: {poolSelector: {namespace: other}}", refused: "poolSelector is immutable"},
		{name: "replaced by a pool", update: "spec: {poolSelector: null, poolRef: {name: p}}", refused: "poolSelector is immutable"},
		{name: "released by a patch, as all our clients do", update: "spec: {release: true}"},
		// A released Go client drops the selector and sends an empty poolRef.
		{name: "updated by a released Go client", update: "spec: {poolSelector: null, poolRef: {name: ''}, release: true}", refused: "must patch the lease, not update it"},

		{name: "moved while it waits", setStatus: inPool + "phase: Pending", updateStatus: "poolRef: {name: b}"},
		{name: "moved by a reservation", setStatus: inPool + "phase: Pending", updateStatus: "poolRef: {name: b}\ninstanceRef: " + reference},
		{name: "moved while bound", setStatus: inPool + bound, updateStatus: "poolRef: {name: b}", refused: "poolRef is immutable while"},
		{name: "its pool dropped while bound", setStatus: inPool + bound, updateStatus: "poolRef: null", refused: "poolRef is immutable while"},
	})
}
