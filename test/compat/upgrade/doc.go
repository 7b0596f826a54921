// Package upgrade tests an upgrade from each release on the rig (build tag e2e).
package upgrade
