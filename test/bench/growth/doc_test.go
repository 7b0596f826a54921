//go:build integration && linux

// Package growth measures how the real controller's requests, CPU time and memory grow
// with the number of Hosts and of unfinished runs. make bench-growth runs it.
package growth
