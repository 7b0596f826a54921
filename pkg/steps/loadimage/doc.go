// Package loadimage puts images on the nodes of a leased cluster. It does not call the management cluster.
package loadimage
