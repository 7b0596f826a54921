// Package static compares the working tree with the releases, without a cluster.
package static
