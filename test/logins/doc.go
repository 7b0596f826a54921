// Package logins follows the manual's recipes for mirrors and proxies that need a login, against Debian's
// docker-registry and squid. The test needs root, Debian's mirror, a rig with Guestcluster installed, and the build tag e2e.
package logins
