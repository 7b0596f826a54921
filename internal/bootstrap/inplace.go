package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"path"
	"time"

	"k8s.io/client-go/rest"
)

const operatorsTimeout = 5 * time.Minute

// waitForOperators waits until the temporary cluster version operator (CVO) has deployed the service CA operator and
// the network operator. After the reboot only the permanent CVO runs, and its pod cannot start without them: it mounts
// a certificate from the service CA, which needs the pod network.
// An OpenShift release may rename these objects, so a timeout causes only a warning.
func (e *engine) waitForOperators(ctx context.Context) error {
	err := e.poll(ctx, "the cluster version operator", operatorsTimeout, e.client(), operatorsDeployed)
	if errors.Is(err, ErrTimeout) {
		fmt.Fprintf(e.Log, "Warning: the installation may hang after the reboot: %v\n", err)
		return nil
	}
	return err
}

func operatorsDeployed(ctx context.Context, client rest.Interface) error {
	const deployments, crds = "/apis/apps/v1/namespaces/", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"
	for _, object := range []string{
		deployments + "openshift-network-operator/deployments/network-operator",
		deployments + "openshift-service-ca-operator/deployments/service-ca-operator",
		// The network operator reads these kinds before it deploys anything.
		crds + "networks.operator.openshift.io",
		crds + "machineconfigs.machineconfiguration.openshift.io",
	} {
		if _, err := send(ctx, client.Get().AbsPath(object)); err != nil {
			return fmt.Errorf("get %s: %w", path.Base(object), err)
		}
	}
	return nil
}
