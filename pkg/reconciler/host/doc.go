// Package host holds the three controllers of SSH hosts. The inventory
// controller syncs and checks Hosts, the allocation controller gives them to
// instances, and the host controller derives their phase and resets them. None
// opens an SSH connection: Tekton runs do.
package host
