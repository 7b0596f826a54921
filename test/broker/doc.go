// Package broker tests all reconcilers together, with stand-ins for Tekton and the guests.
//
// A test that inMemory or runInMemory starts has virtual time and an API of its own. Tests of
// validation, RBAC, admission, foreground deletion and processes need the build tag integration,
// and share a real API server. There, a test that runs in parallel has controllers that see only
// its namespace, and one that needs two namespaces runs alone.
package broker
