// Package static compares the working tree with the last release, without a cluster.
package static
