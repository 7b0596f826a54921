// Package inspect tests status, describe, check and init against a real API
// server. No controller or kubelet runs: the tests write statuses and serve logs.
package inspect
