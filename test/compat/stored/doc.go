// Package stored inspects and records the objects of an installation. Its test
// restores the recordings of a release and runs the current controllers on them.
package stored
