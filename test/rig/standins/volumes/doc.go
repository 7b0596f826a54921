// Package volumes provisions local and hostPath volumes for the rig's storage classes.
package volumes
