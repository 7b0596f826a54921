// Package install runs the commands of docs/install.md, both quickstarts and
// docs/uninstall.md on the rig, which loses all its pools. The guards of
// hack/uninstall.sh are tested on an API server of their own.
package install
