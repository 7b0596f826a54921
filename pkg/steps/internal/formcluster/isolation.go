package formcluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// connectWait allows for two lost SYN packets.
const connectWait = 5 * time.Second

var errIsolated = errors.New("the API server answers inside the node pod, but the step cannot connect to it")

// waitForConnection waits until the management cluster's network lets the step connect to a node pod's API server.
func (p *imageProvisioner) waitForConnection(ctx context.Context, n *node) error {
	isolated := p.newStreak()
	return p.poll(ctx, func(ctx context.Context) error { return isolated.judge(p.checkConnection(ctx, n), errIsolated) })
}

// checkConnection blames the network only while the API server answers on its node.
func (p *imageProvisioner) checkConnection(ctx context.Context, n *node) error {
	limited, cancel := context.WithTimeout(ctx, connectWait)
	defer cancel()
	connection, cause := p.env.Dial(limited, "tcp", p.nodeEndpoint())
	if cause == nil {
		return connection.Close()
	}
	readyz := sshconn.Command{Name: "get /readyz", Script: readyzScript, Vars: map[string]string{"server": p.nodeEndpoint()}}
	if _, err := n.attempt(ctx, readyz); err != nil {
		return err
	}
	policy := v1alpha1.DerivedName(&metav1.ObjectMeta{Namespace: p.namespace, Name: p.instance, UID: types.UID(p.instanceUID)})
	return fmt.Errorf("%w (%w). NetworkPolicy %s/%s allows this connection, but on some kernels the management cluster's network drops the replies "+
		"of every pod that a policy selects; let your own policies allow the step to reach the node, or end the nodes' isolation with: "+
		"kubectl apply -n %[3]s -f examples/pod/allow-all.yaml", errIsolated, cause, p.namespace, policy)
}
