// Package static compares the working tree with the newest release, without a cluster.
package static
