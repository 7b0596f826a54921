//go:build integration

package inspect

import (
	"testing"

	"opdev.io/guestcluster/internal/cli/check"
)

func TestSchedulesAreShown(t *testing.T) {
	f, _ := initialized(t)
	f.pool("p", custom, `schedule: {current: {name: day, warmSpares: 3}, next: {minSize: 1}, nextChangeTime: "2026-01-01T18:00:00Z"}`)
	const size = `minSize 0, warmSpares 3 \(schedule day\); from 2026-01-01T18:00:00Z minSize 1, warmSpares 0 \(base values\)`
	f.run(0, "status -n $NS", "\np: "+size, "not BUDGET")
	f.run(0, "status -n $NS -o yaml", "nextChangeTime: ")
	f.run(0, "describe pool/p -n $NS", size, "not Budget")

	f.pool("p", custom, condition("SchedulesValid", "False", "InvalidSchedule", "schedule day: bad zone"))
	f.run(0, "status -n $NS", "! p: InvalidSchedule: schedule day: bad zone")
	f.run(0, "describe pool/p -n $NS", "InvalidSchedule: +schedule day: bad zone")
	if got := f.result("-n $NS", "Schedules of p"); got.Status != check.Fail || got.Message != "schedule day: bad zone" {
		t.Errorf("check: %+v", got)
	}
}

func TestBudgetsAreShown(t *testing.T) {
	f, pool := initialized(t)
	const sized = "type: custom, provisioning: {pipeline: provision-host}, template: {cores: 4, memory: 8Gi}"
	f.instance(pool, sized, "exposure: ClusterIP")
	f.pool("p", sized, condition("CapacityAvailable", "False", "WaitingForBudget", "no room"))
	f.apply(`apiVersion: v1, kind: ResourceQuota, metadata: {namespace: $NS, name: team}, spec: {hard: {
 requests.guestcluster.opdev.io/cpu: "3", requests.guestcluster.opdev.io/memory: 32Gi, requests.guestcluster.opdev.io/disk: 1Ti}}`, "")

	viewer := f.user("view", "$NS")
	f.run(0, "status -n $NS"+viewer, `BUDGET +RESOURCE +USED +HARD\nteam +cpu +4 +3\nteam +memory +8Gi +32Gi\n\n?`, "! p: WaitingForBudget: no room")
	f.run(0, "status -A", "$NS/team +memory +8Gi +32Gi")
	f.run(0, "describe pool/p -n $NS"+viewer, `Budget: +memory 8Gi of 32Gi used \(ResourceQuota $NS/team\)`, "WaitingForBudget: +no room")
	f.run(1, "check -n $NS", "warn +ResourceQuota team: requests.guestcluster.opdev.io/disk limits nothing",
		"fail +Budget for p: .* allows 3 of .*/cpu, but one instance needs 4", "pass +Controller permissions for budgets")
}
