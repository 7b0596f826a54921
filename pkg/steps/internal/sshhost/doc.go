// Package sshhost implements the life cycle of a host over SSH. A step checks the host, stores its state as a
// baseline and claims it. Each change then requires that claim, and is recorded in a journal on the host. A reset
// removes the cluster, undoes the journal, compares the host with the baseline and removes the claim.
//
// The scripts in the folder scripts list the host or apply a decision. Go decides, in functions without effects.
//
// # Files
//
// Running a step:
//
//	host.go        Host, which runs commands; a change fails once the claim has ended
//	scripts.go     the embedded scripts; sections.go parses their output
//	env.go         how a step reaches the management cluster and the hosts
//	store.go       the ConfigMap with a host's baseline and report; progress.go has an instance's progress
//	report.go      the flags and the report of the steps check-hosts and reset-host
//	passwords.go   whether a password may be sent to a host, by the rules of internal/host/passwordlog
//
// Checking and claiming:
//
//	facts.go       what an inspection reads; address.go, netfacts.go and resolver.go add the network
//	problems.go    why a host cannot be used
//	check.go       Check, for a free host
//	claim.go       Claim, which stores the baseline and creates the claim file
//	baseline.go    the format of a baseline; births.go has the birth times of its files
//	datarecord.go  the record, on the host, of where the cluster keeps its data
//
// Resetting:
//
//	reset.go        Reset, and the order of its parts
//	etcd.go         the removal of the host's etcd member
//	clean.go        the commands that stop and remove the cluster
//	survey.go       what those commands have listed; origins.go finds a directory's other paths through mounts
//	sweep.go        which directories are cleaned, and what stays in them
//	directories.go  which of the inventory's directories must not be emptied
//	undo.go         which files of the journal are restored, and which stay because the owner has edited them
//	revert.go       how our lines are taken out of such a file
//	datadirs.go     where the cluster's configuration puts its data and keys
//	moved.go        which of that data is deleted outside the usual directories; cleanmoved.go has the commands
//	adminkeys.go    the deletion of copies of admin.conf
//	unplug.go       which links, routes, addresses and firewall rules are removed
//	signatures.go   the names by which those are recognized; traces.go and podrules.go recognize others
//	reboot.go       whether and how the host is rebooted
//
// Verifying:
//
//	snapshot.go     the state that is compared; firewall.go and mounts.go parse their parts of it
//	differences.go  how a host differs from its baseline
//	packages.go     which differences an update of the owner's packages explains
package sshhost
