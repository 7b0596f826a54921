//go:build !linux

package process

// BecomeRoot does nothing on a system without Start.
func BecomeRoot() {}
