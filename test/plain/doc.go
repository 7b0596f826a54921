// Package plain leases clusters on the rig without OpenShift, through each kind of Service.
package plain
