// Package kindconfig reads a configuration of kind, and derives from it a pool of type pod and its
// differences from a leased cluster. Only ReadMounts does I/O.
package kindconfig

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
	"sigs.k8s.io/kind/pkg/apis/config/v1alpha4"
)

const (
	// KindVersion is the release of kind whose types and behaviour this package follows.
	KindVersion = "0.34.0"
	apiVersion  = "kind.x-k8s.io/v1alpha4"
	proxyNone   = v1alpha4.ProxyMode("none")
)

var (
	clusterName = regexp.MustCompile(`^[a-z0-9.-]+$`)
	goType      = regexp.MustCompile(` (in type|into) [*\[\]]*v1alpha4\.(\w+?)(Alias)?\b`)
)

// Parse reads the first document of a file, and refuses what kind refuses. It sets no defaults, because what a configuration omits is no requirement.
func Parse(raw []byte) (*v1alpha4.Cluster, error) {
	var meta v1alpha4.TypeMeta
	switch err := yaml.Unmarshal(raw, &meta); {
	case err != nil:
		return nil, fmt.Errorf("could not determine kind / apiVersion for config: %s", explain(err))
	case meta.APIVersion != apiVersion:
		return nil, fmt.Errorf("unknown apiVersion: %s\nA configuration of kind has apiVersion: %s", meta.APIVersion, apiVersion)
	case meta.Kind != "Cluster":
		return nil, fmt.Errorf("unknown kind %s for apiVersion: %s", meta.Kind, meta.APIVersion)
	}
	cluster, decoder := &v1alpha4.Cluster{}, yaml.NewDecoder(bytes.NewReader(raw))
	decoder.KnownFields(true)
	if err := decoder.Decode(cluster); err != nil {
		return nil, fmt.Errorf("unable to decode config: %s", explain(err))
	}
	return cluster, errors.Join(checkNetworking(cluster.Networking), checkNodes(cluster.Nodes))
}

func explain(err error) string { return goType.ReplaceAllString(err.Error(), " $1 $2") }

// CheckName refuses the names of clusters that kind refuses.
func CheckName(name string) error {
	if !clusterName.MatchString(name) {
		return fmt.Errorf("'%s' is not a valid cluster name, cluster names must match `%s`", name, clusterName)
	}
	return nil
}

func checkNetworking(n v1alpha4.Networking) error {
	family := cmp.Or(n.IPFamily, v1alpha4.IPv4Family)
	switch {
	case !validPort(n.APIServerPort):
		return fmt.Errorf("invalid apiServerPort: invalid port number: %d", n.APIServerPort)
	case !validAddress(n.APIServerAddress):
		return fmt.Errorf("invalid apiServerAddress: %s", n.APIServerAddress)
	case !slices.Contains([]v1alpha4.ClusterIPFamily{v1alpha4.IPv4Family, v1alpha4.IPv6Family, v1alpha4.DualStackFamily}, family):
		return fmt.Errorf("invalid ipFamily: %s", family)
	case !slices.Contains([]v1alpha4.ProxyMode{"", v1alpha4.IPTablesProxyMode, v1alpha4.IPVSProxyMode, v1alpha4.NFTablesProxyMode, proxyNone}, n.KubeProxyMode):
		return fmt.Errorf("invalid kubeProxyMode: %s", n.KubeProxyMode)
	}
	return errors.Join(checkSubnets("pod", n.PodSubnet, family), checkSubnets("service", n.ServiceSubnet, family))
}

func checkSubnets(what, list string, family v1alpha4.ClusterIPFamily) error {
	if list == "" {
		return nil
	}
	seen := map[v1alpha4.ClusterIPFamily]bool{}
	for text := range strings.SplitSeq(list, ",") {
		prefix, err := netip.ParsePrefix(text)
		if err != nil {
			return fmt.Errorf("invalid %s subnet: %q is not a CIDR", what, text)
		}
		own := v1alpha4.IPv6Family
		if prefix.Addr().Is4() {
			own = v1alpha4.IPv4Family
		}
		if fits := own == family || family == v1alpha4.DualStackFamily; seen[own] || !fits {
			return fmt.Errorf("invalid %s subnet: %s is not one CIDR of each family of ipFamily %s", what, list, family)
		}
		seen[own] = true
	}
	return nil
}

func checkNodes(nodes []v1alpha4.Node) error {
	for i, n := range nodes {
		if n.Role != v1alpha4.WorkerRole && !isControlPlane(n) {
			return fmt.Errorf("invalid configuration for node %d: %q is not a valid node role", i, n.Role)
		}
		if err := checkPorts(n.ExtraPortMappings); err != nil {
			return fmt.Errorf("invalid configuration for node %d: %w", i, err)
		}
	}
	if len(nodes) > 0 && !slices.ContainsFunc(nodes, isControlPlane) {
		return errors.New("must have at least one control-plane node")
	}
	return nil
}

func isControlPlane(n v1alpha4.Node) bool { return n.Role == "" || n.Role == v1alpha4.ControlPlaneRole }

func checkPorts(mappings []v1alpha4.PortMapping) error {
	for i, m := range mappings {
		switch {
		case !validPort(m.HostPort):
			return fmt.Errorf("invalid hostPort: invalid port number: %d", m.HostPort)
		case !validPort(m.ContainerPort) || m.ContainerPort < 1:
			return fmt.Errorf("invalid containerPort: invalid port number: %d", m.ContainerPort)
		case !validAddress(m.ListenAddress):
			return fmt.Errorf("invalid portMapping: invalid listen address: %s", m.ListenAddress)
		case m.HostPort > 0 && slices.ContainsFunc(mappings[:i], func(earlier v1alpha4.PortMapping) bool { return collide(earlier, m) }):
			return fmt.Errorf("invalid portMapping: port mapping with same listen address, port and protocol already configured: %d", m.HostPort)
		}
	}
	return nil
}

func collide(a, b v1alpha4.PortMapping) bool {
	sharedAddress := a.ListenAddress == b.ListenAddress || isWildcard(a.ListenAddress) || isWildcard(b.ListenAddress)
	return sharedAddress && a.HostPort == b.HostPort && protocol(a) == protocol(b)
}

func protocol(m v1alpha4.PortMapping) v1alpha4.PortMappingProtocol {
	return cmp.Or(m.Protocol, v1alpha4.PortMappingProtocolTCP)
}

// validPort includes -1 and 0, which ask for any free port.
func validPort(port int32) bool { return port >= -1 && port <= 65535 }

func validAddress(text string) bool {
	_, err := netip.ParseAddr(text)
	return text == "" || err == nil
}

func isWildcard(text string) bool {
	address, _ := netip.ParseAddr(text)
	return text == "" || address.IsUnspecified()
}
