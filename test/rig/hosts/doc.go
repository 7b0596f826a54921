// Package hosts controls test hosts: Debian systems with systemd and sshd in the
// rig's network, with no container runtime and no Kubernetes. Callers run as
// root, inside or outside the rig's namespaces.
package hosts
