// Package downloads builds and serves what test hosts download: release files
// under their upstream paths, and the images that kubeadm pulls.
package downloads
