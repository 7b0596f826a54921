// Package docker runs Debian's Docker beside the rig, in namespaces of its own, for real kind. See README.md.
package docker
