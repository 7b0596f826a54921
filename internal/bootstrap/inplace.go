package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/client-go/rest"
)

const operatorsTimeout = 5 * time.Minute

// waitForOperators keeps the temporary cluster version operator running until it has created two Deployments.
// It does not return after the reboot. The permanent one mounts a certificate that only the service CA issues,
// and the service CA needs the pod network. A release can rename the two, so the limit is not an error.
func (e *engine) waitForOperators(ctx context.Context) error {
	err := e.poll(ctx, "the cluster version operator", operatorsTimeout, e.client(), operatorsDeployed)
	if errors.Is(err, ErrTimeout) {
		fmt.Fprintf(e.Log, "Warning: the installation may hang after the reboot: %v\n", err)
		return nil
	}
	return err
}

func operatorsDeployed(ctx context.Context, client rest.Interface) error {
	for _, name := range []string{"network-operator", "service-ca-operator"} {
		_, err := send(ctx, client.Get().AbsPath("/apis/apps/v1/namespaces", "openshift-"+name, "deployments", name))
		if err != nil {
			return fmt.Errorf("get Deployment %s: %w", name, err)
		}
	}
	return nil
}
