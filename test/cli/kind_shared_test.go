//go:build integration && linux

package cli

import (
	"fmt"
	"net"
	"testing"
)

// withBusyPort writes busy.yaml, a configuration of kind whose hostPort is in use.
func (w *world) withBusyPort() {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	w.must(err)
	w.t.Cleanup(func() { taken.Close() })
	const nodes = "nodes: [{extraPortMappings: [{containerPort: 80, hostPort: %d}]}, {role: worker}]"
	w.write("busy.yaml", kindHeader+fmt.Sprintf(nodes, taken.Addr().(*net.TCPAddr).Port), 0o644)
}

func TestNoFlagAcceptsAHostPortThatIsInUse(t *testing.T) {
	w := working(t)
	w.withNodes()
	w.withBusyPort()
	p := w.kind("--pool p --kind-accept ports", "kind create cluster --config busy.yaml").exits(1, "already in use")
	p.expectCount("--kind-accept", 0)
}
