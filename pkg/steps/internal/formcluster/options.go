package formcluster

import (
	"errors"
	"flag"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/pkg/steps/step"
)

type options struct {
	instance, namespace, instanceUID, runUID string
	apiHost, kubeconfigSecret                string
	identityDir                              string
	timeout, readyTimeout                    time.Duration
	parallel                                 int
	apiEndpointPath, ocpVersionPath          string
}

func (o *options) bind(flags *flag.FlagSet) {
	step.Required(flags, &o.instance, "instance", "name of the ClusterInstance")
	step.Required(flags, &o.namespace, "namespace", "namespace of the ClusterInstance")
	step.Required(flags, &o.instanceUID, "instance-uid", "UID of the ClusterInstance")
	step.Required(flags, &o.runUID, "run-uid", "UID of the PipelineRun")
	step.Required(flags, &o.apiHost, "api-host", "external host of the guest API")
	step.Required(flags, &o.kubeconfigSecret, "kubeconfig-secret", "Secret to fill")
	step.Required(flags, &o.identityDir, "identity-dir", "where the identity Secret is mounted")
	flags.DurationVar(&o.timeout, "timeout", 0, "deadline of the step")
	flags.DurationVar(&o.readyTimeout, "ready-timeout", 0, "deadline of each wait for the cluster")
	flags.IntVar(&o.parallel, "parallel", 0, "number of nodes that are worked on at once")
	flags.StringVar(&o.apiEndpointPath, "api-endpoint-path", "", "result file")
	flags.StringVar(&o.ocpVersionPath, "ocp-version-path", "", "result file")
	step.BindFailure(flags)
}

func (o *options) endpoint() string { return "https://" + o.apiHost + ":443" }

func (o *options) check() error {
	if len(validation.IsDNS1123Subdomain(o.apiHost)) > 0 {
		return fmt.Errorf("api-host %q is not a host name", o.apiHost)
	}
	if min(o.timeout, o.readyTimeout) <= 0 || o.parallel <= 0 {
		return errors.New("timeout, ready-timeout and parallel must be positive")
	}
	return nil
}
