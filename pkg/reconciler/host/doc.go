// Package host holds the controllers of SSH hosts. The inventory
// controller syncs and checks Hosts, the allocation controller gives them to
// consumers, and the host controller derives their phase and resets them.
// None opens an SSH connection: Tekton runs do.
package host
