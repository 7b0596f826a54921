//go:build linux

package mirror

import "time"

// Odds are the odd bundles by what a reader meets first: 4.97 are about the
// way from the server, 4.98 about the bundle itself. The unit tests of
// pkg/steps/bundle have the bundles and servers that must be refused.
var Odds = []Odd{
	{Version: "4.97.6", What: "slow", Fault: "slow"},
	{Version: "4.97.12", What: "always 503", Fault: "503"},
	{Version: "4.98.0", What: "nothing: as published"},
	{Version: "4.98.0-rc.0", What: "a version before a release"},
	{Version: "4.98.2", What: "sparse members as PAX has them", change: func(r *recipe) { r.tar = append(r.tar, "--format=posix") }},
	{Version: "4.98.3", What: "sparse members as old GNU tar has them", change: func(r *recipe) { r.tar = append(r.tar, "--format=oldgnu") }},
	{Version: "4.98.4", What: "members with other names", change: func(r *recipe) {
		r.members = members{disk: "acme-local.qcow2", key: "id_ecdsa_acme", kubeconfig: "admin.kubeconfig", oc: "oc-linux"}
	}},
	{Version: "4.98.5", Arch: "arm64", What: "a bundle for arm64"},
	{Version: "4.98.8", What: "25 months old: needs allowExpiredBundle", change: func(r *recipe) { r.BuildTime = time.Now().AddDate(0, -25, 0) }},
}
