//go:build integration

package cel_test

import "testing"

func TestLeaseHoldAndHeartbeat(t *testing.T) {
	rows := []row{
		{name: "hold added", update: "spec: {holdOnFailure: 1h}"},
		{name: "hold raised", with: "spec: {holdOnFailure: 1h}", update: "spec: {holdOnFailure: 2h}"},
		{name: "hold lowered", with: "spec: {holdOnFailure: 1h}", update: "spec: {holdOnFailure: 1m}", refused: "never lowered or removed"},
		{name: "hold removed", with: "spec: {holdOnFailure: 1h}", update: "spec: {holdOnFailure: null}", refused: "never lowered or removed"},
		{name: "failure unset", with: "spec: {holderFailed: true}", update: "spec: {holderFailed: false}", refused: "holderFailed cannot be unset"},
		{name: "group added", update: "spec: {groupSize: 2}", refused: "groupSize is immutable"},
		{name: "heartbeat added", update: "spec: {heartbeatTimeout: 5m}", refused: "heartbeatTimeout is immutable"},
		{name: "renewed", update: "spec: {renewTime: '2030-01-01T00:00:00.123Z'}"},
	}
	// Go cannot decode these, or cannot encode them again.
	for _, text := range []string{"2030-01-01t00:00:00z", "2030-01-01T00:00:00+99:99", "2030-01-01T00:00:00x1Z", "2030-02-30T00:00:00Z", "9999-12-31T23:59:59-12:00", ""} {
		rows = append(rows, row{name: "renewTime " + text, update: "spec: {renewTime: '" + text + "'}", refused: "spec.renewTime"})
	}
	run(t, leases, rows)
}
