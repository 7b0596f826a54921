// Package boot builds the root file system of test hosts and runs each host in
// namespaces of its own, as a service of the rig.
package boot
