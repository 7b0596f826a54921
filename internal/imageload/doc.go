// Package imageload puts images on the nodes of a cluster, with only its kubeconfig.
//
// Open reads and checks archives, registry references and the images of Docker and podman. Load starts a pod on each node that runs
// the node's own ctr, and streams it an OCI archive without the layers that the node has.
package imageload
