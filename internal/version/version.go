// Package version reports the version of this build.
package version

import "runtime/debug"

// version is set with -ldflags "-X opdev.io/guestcluster/internal/version.version=v1.2.3".
var version string

// String returns the version set by the linker, else the module's version, else "(devel)".
func String() string {
	if version != "" {
		return version
	}
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" {
		return info.Main.Version
	}
	return "(devel)"
}
