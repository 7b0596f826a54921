// Package podnetwork tests the script of the built-in pod network with the real
// ip, iptables and nft, in network namespaces. The tests need root and the tag e2e.
package podnetwork
