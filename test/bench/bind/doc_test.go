//go:build integration && linux

// Package bind measures how fast leases are bound: the real controller on a
// real API server, beside earlier commits, the same writes without a broker,
// kube-scheduler and Boskos. make bench-bind runs it and prints a table.
package bind
