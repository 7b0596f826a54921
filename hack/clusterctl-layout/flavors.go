package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// endpointFlavor derives a second template, because clusterctl's variables cannot omit a field.
var endpointFlavor = strings.NewReplacer("# The endpoint is a Route. Without Routes, add exposure: {type: NodePort} or LoadBalancer.", `controlPlaneEndpoint:
    host: "${CONTROL_PLANE_ENDPOINT_HOST}"
    port: ${CONTROL_PLANE_ENDPOINT_PORT:=6443}`)

// kubeVIPFlavor is the flavor endpoint with kube-vip and a MachineHealthCheck. kube-vip forwards no port.
func (l layout) kubeVIPFlavor(template string) (string, error) {
	kubeVIP, kubeVIPErr := os.ReadFile(filepath.Join(l.source, "kube-vip.yaml"))
	healthCheck, err := os.ReadFile(filepath.Join(l.source, "health-check.yaml"))
	const field = "  kubeadmConfigSpec:\n"
	// The virtual IP can take 20 seconds to leave a deleted machine, and Cluster API tries to delete its Node for only 10.
	// The lines extend machineTemplate.spec, which precedes the field.
	config := "      deletion:\n        nodeDeletionTimeoutSeconds: 600\n" + field
	for line := range strings.Lines(string(kubeVIP)) {
		config += "    " + line
	}
	flavor := strings.NewReplacer(field, config, "${CONTROL_PLANE_ENDPOINT_PORT:=6443}", "6443").Replace(endpointFlavor.Replace(template))
	return flavor + "---\n" + string(healthCheck), errors.Join(kubeVIPErr, err)
}
