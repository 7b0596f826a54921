package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"time"

	"github.com/spf13/pflag"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/bootstrap"
)

type options struct {
	bootstrap.Config
	assetDir, kubernetesDir, temporaryAPI string
	tearDownEvent                         string
	requiredPods                          []string
	warnings                              rest.WarningHandlerWithContext
}

func (o *options) flags() *pflag.FlagSet {
	f := pflag.NewFlagSet("cluster-bootstrap start", pflag.ContinueOnError)
	f.StringVar(&o.assetDir, "asset-dir", "", "directory with auth, tls, manifests and bootstrap-manifests (required)")
	f.StringVar(&o.PodManifestPath, "pod-manifest-path", "/etc/kubernetes/manifests", "the kubelet's static pod directory")
	f.BoolVar(&o.Manifests.Strict, "strict", false, "fail on the first invalid manifest, and on mistakes that otherwise get a warning")
	f.StringSliceVar(&o.requiredPods, "required-pods",
		[]string{"kube-system/pod-checkpointer", "kube-system/kube-apiserver", "kube-system/kube-scheduler", "kube-system/kube-controller-manager"},
		"pods that must be ready, each as NAMESPACE/PREFIX or DESCRIPTION:NAMESPACE/PREFIX|NAMESPACE/PREFIX")
	f.StringVar(&o.tearDownEvent, "tear-down-event", "", "NAMESPACE/NAME of an event that must exist before the tear-down")
	f.BoolVar(&o.TearDownEarly, "tear-down-early", true, "tear down before the remaining manifests are created")
	f.DurationVar(&o.Timeouts.Termination, "tear-down-termination-timeout", 0, "how long to wait for the temporary API server to stop; 0 does not wait")
	f.DurationVar(&o.TearDownDelay, "tear-down-delay", 0, "time for load balancers before bootstrap-success; at least 30s with three or more replicas")
	f.DurationVar(&o.Timeouts.Manifests, "assets-create-timeout", time.Hour, "limit for the manifests that remain after bootstrap-success")

	// OpenShift's program has fixed values for these.
	f.DurationVar(&o.Timeouts.Pods, "required-pods-timeout", 20*time.Minute, "limit for the required pods")
	f.DurationVar(&o.Timeouts.TearDownEvent, "tear-down-event-timeout", time.Hour, "limit for the tear-down event")
	f.StringVar(&o.kubernetesDir, "kubernetes-dir", "/etc/kubernetes", "parent of bootstrap-secrets and bootstrap-state.json")
	f.StringVar(&o.temporaryAPI, "temporary-api", "localhost:6443", "HOST:PORT of the temporary API server")
	return f
}

func parseFlags(args []string, help, log io.Writer) (o options, err error) {
	o.Log, o.Manifests.Log, o.warnings = log, log, bootstrap.LogWarnings(log)
	flags := o.flags()
	flags.SetOutput(help)
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if err := o.checkValues(flags); err != nil {
		return o, err
	}
	if o.RequiredPods, err = bootstrap.ParseRequiredPods(o.requiredPods); err != nil {
		mistake := fmt.Errorf("--required-pods: %w", err)
		if o.RequiredPods, err = bootstrap.ParseLoosePods(o.requiredPods); err != nil {
			return o, fmt.Errorf("--required-pods: %w", err)
		}
		if err := o.tolerate(mistake, "it is compared with the start of each pod's NAMESPACE/NAME"); err != nil {
			return o, err
		}
	}
	if !o.Manifests.Strict {
		o.Patience = time.Minute
	}
	if o.TearDownEvent, err = bootstrap.ParseEvent(o.tearDownEvent); err != nil {
		return o, fmt.Errorf("--tear-down-event: %w", err)
	}
	if _, _, err := net.SplitHostPort(o.temporaryAPI); err != nil {
		return o, fmt.Errorf("--temporary-api: %w; use HOST:PORT", err)
	}
	o.SecretsDir = filepath.Join(o.kubernetesDir, "bootstrap-secrets")
	o.StateFile = filepath.Join(o.kubernetesDir, "bootstrap-state.json")
	o.PodManifestPath, err = filepath.Abs(o.PodManifestPath) // the state file records paths
	return o, err
}

func unexpectedArgument(flags *pflag.FlagSet) error {
	if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q; write values as --flag=VALUE", flags.Arg(0))
	}
	return nil
}

func (o *options) checkValues(flags *pflag.FlagSet) error {
	if err := o.tolerate(unexpectedArgument(flags), "it is ignored"); err != nil {
		return err
	}
	for _, name := range []string{"asset-dir", "pod-manifest-path", "kubernetes-dir"} {
		if flags.Lookup(name).Value.String() == "" {
			return fmt.Errorf("--%s needs a directory", name)
		}
	}
	var problems error
	flags.Visit(func(f *pflag.Flag) {
		if value, err := flags.GetDuration(f.Name); err == nil && value <= 0 && f.Value.String() != f.DefValue {
			err = fmt.Errorf("--%s is %s; use a positive duration", f.Name, value)
			if f.DefValue == "0s" {
				err = o.tolerate(err, "there is no wait")
			}
			problems = errors.Join(problems, err)
		}
	})
	o.TearDownDelay, o.Timeouts.Termination = max(o.TearDownDelay, 0), max(o.Timeouts.Termination, 0)
	return problems
}
