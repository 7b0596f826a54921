// Package compat finds changes that would break users of the last release.
// Package static applies its checks to the working tree, and package upgrade
// upgrades a running installation on the rig.
package compat
