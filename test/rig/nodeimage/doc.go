// Package nodeimage builds the rig's stand-in for kindest/node from the files in
// kind's Go module and from the rig's own programs. See README.md.
package nodeimage
