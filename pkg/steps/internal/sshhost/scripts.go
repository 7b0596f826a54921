package sshhost

import _ "embed"

// Commands are concatenations of these scripts, after commonScript.
var (
	//go:embed scripts/booted.sh
	bootedScript string
	//go:embed scripts/claim.sh
	claimScript string
	//go:embed scripts/common.sh
	commonScript string
	//go:embed scripts/data.sh
	dataScript string
	//go:embed scripts/describe.sh
	describeScript string
	//go:embed scripts/facts.sh
	factsScript string
	//go:embed scripts/fence.sh
	fenceScript string
	//go:embed scripts/fresh.sh
	freshScript string
	//go:embed scripts/journal.sh
	journalScript string
	//go:embed scripts/machineid.sh
	machineIDScript string
	//go:embed scripts/network.sh
	networkScript string
	//go:embed scripts/packages.sh
	packagesScript string
	//go:embed scripts/places.sh
	placesScript string
	//go:embed scripts/purge.sh
	purgeScript string
	//go:embed scripts/reboot.sh
	rebootScript string
	//go:embed scripts/release.sh
	releaseScript string
	//go:embed scripts/snapshot.sh
	snapshotScript string
	//go:embed scripts/stop.sh
	stopScript string
	//go:embed scripts/survey.sh
	surveyScript string
	//go:embed scripts/sweep.sh
	sweepScript string
	//go:embed scripts/traces.sh
	tracesScript string
	//go:embed scripts/undo.sh
	undoScript string
	//go:embed scripts/unit.sh
	unitScript string
	//go:embed scripts/unplug.sh
	unplugScript string
	//go:embed scripts/versions.sh
	versionsScript string
)
