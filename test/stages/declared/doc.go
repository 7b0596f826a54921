// Package declared compares the stages of hack/test.sh with the sources. make verify runs it.
package declared
