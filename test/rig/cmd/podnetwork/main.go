// Command podnetwork is the pod network of Cluster API's clusters on test hosts:
// a bridge for its Node's podCIDR, and routes to those of the other Nodes.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/exec"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
)

const (
	configFile = "/etc/cni/net.d/10-pods.conflist"
	config     = `{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "isDefaultGateway": true,
  "hairpinMode": true, "ipam": {"type": "host-local", "subnet": %q}}]}`
	// routeProtocol marks the routes that a host's reset deletes.
	routeProtocol = "201"
)

type network struct {
	client *http.Client
	server string
	// applied maps each configured podCIDR to its Node's address.
	applied map[string]string
}

func main() {
	cluster, err := rest.InClusterConfig()
	if err != nil {
		log.Fatal(err)
	}
	cluster.Timeout = 3 * time.Second
	n := network{server: cluster.Host, applied: map[string]string{}}
	if n.client, err = rest.HTTPClientFor(cluster); err != nil {
		log.Fatal(err)
	}
	for ; ; time.Sleep(time.Second) {
		if err := n.sync(); err != nil {
			log.Print(err)
		}
	}
}

func (n network) sync() error {
	response, err := n.client.Get(n.server + "/api/v1/nodes")
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("list nodes: %s", response.Status)
	}
	var nodes corev1.NodeList
	if err := json.NewDecoder(response.Body).Decode(&nodes); err != nil {
		return err
	}
	for _, node := range nodes.Items {
		for _, address := range node.Status.Addresses {
			if cidr := node.Spec.PodCIDR; cidr != "" && address.Type == corev1.NodeInternalIP && n.applied[cidr] != address.Address {
				if err := configure(node.Name, cidr, address.Address); err != nil {
					return err
				}
				n.applied[cidr] = address.Address
			}
		}
	}
	return nil
}

func configure(node, cidr, address string) error {
	if node == os.Getenv("NODE_NAME") {
		return errors.Join(os.WriteFile(configFile+".tmp", fmt.Appendf(nil, config, cidr), 0o644), os.Rename(configFile+".tmp", configFile))
	}
	if out, err := exec.Command("ip", "route", "replace", cidr, "via", address, "protocol", routeProtocol).CombinedOutput(); err != nil {
		return fmt.Errorf("route %s: %w: %s", cidr, err, out)
	}
	return nil
}
