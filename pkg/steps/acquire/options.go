package acquire

import (
	"cmp"
	"flag"
	"strings"

	"opdev.io/guestcluster/pkg/lessee"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Options are the step's flags.
type Options struct {
	lessee.Order
	// WriteKubeconfig asks for file KubeconfigDir/KubeconfigFile.
	WriteKubeconfig bool
	KubeconfigDir   string
	// KubeconfigFile is "kubeconfig" if it is empty.
	KubeconfigFile string
	// Paths of the result files.
	Paths ResultPaths

	// pod is the name of the step's pod.
	pod string
	// managementSecret has the kubeconfig of the management cluster, if the pod runs in another.
	managementSecret string
	// invalidParam is the problem of the first param that could not be parsed.
	invalidParam *lessee.Problem
}

// ResultPaths says where the results go.
type ResultPaths struct {
	Lease, KubeconfigSecret, APIEndpoint, OCPVersion, Topology, ExpiresAt, ConsoleURL, Pool string
}

// Bind declares the flags.
func (o *Options) Bind(flags *flag.FlagSet) {
	step.BindHolder(flags, &o.Holder)
	step.BindFailure(flags)
	flags.StringVar(&o.Pool, "pool", "", "name of the ClusterPool")
	step.OptionalFunc(flags, "selector", "labels of the ClusterPools, in place of --pool", func(value string) error { o.Selector = value; return nil })
	flags.StringVar(&o.PoolNamespace, "pool-namespace", "", "namespace of the ClusterPool")
	flags.StringVar(&o.TTL, "ttl", "", "maximum duration of the lease")
	o.bindParam(flags, lessee.ParamAcquireTimeout, "how long to wait for a cluster", o.SetAcquireTimeout)
	step.OptionalFunc(flags, "hold-on-failure", "how long a failed run keeps the cluster", func(value string) error { o.HoldOnFailure = value; return nil })
	step.OptionalFunc(flags, "pipeline-task", "name of the pod's pipeline task", func(value string) error { o.Holder.PipelineTask = value; return nil })
	step.OptionalFunc(flags, "task-run", "name of the pod's TaskRun", func(value string) error { o.Holder.RunName = value; return nil })
	step.OptionalFunc(flags, "pod", "name of the pod", func(value string) error { o.pod = value; return nil })
	o.bindParam(flags, lessee.ParamPriority, "leases with a higher priority are bound first", o.SetPriority)
	step.OptionalFunc(flags, lessee.ParamGroupSize, "how many clusters the run needs at once", func(value string) error {
		o.invalidParam = cmp.Or(o.invalidParam, o.SetGroupSize(value))
		return nil
	})
	step.OptionalFunc(flags, "management-secret", "kubeconfig of another management cluster", func(value string) error {
		o.managementSecret = strings.TrimSpace(value)
		o.Holder.Remote = o.managementSecret != ""
		return nil
	})
	flags.StringVar(&o.RequestedBy, "requested-by", "", "who requests the cluster; informational")
	step.OptionalFunc(flags, "labels", "labels of the lease", func(value string) error { o.Labels = value; return nil })
	step.OptionalFunc(flags, "annotations", "annotations of the lease", func(value string) error { o.Annotations = value; return nil })
	flags.BoolVar(&o.WriteKubeconfig, "write-kubeconfig", false, "write the kubeconfig to --kubeconfig-dir")
	flags.StringVar(&o.KubeconfigDir, "kubeconfig-dir", "", "directory for file kubeconfig")
	step.OptionalFunc(flags, "kubeconfig-file", "name of the file in --kubeconfig-dir", func(value string) error { o.KubeconfigFile = value; return nil })
	flags.StringVar(&o.Paths.Lease, "lease-path", "", "result file")
	flags.StringVar(&o.Paths.KubeconfigSecret, "kubeconfig-secret-path", "", "result file")
	flags.StringVar(&o.Paths.APIEndpoint, "api-endpoint-path", "", "result file")
	flags.StringVar(&o.Paths.OCPVersion, "ocp-version-path", "", "result file")
	flags.StringVar(&o.Paths.Topology, "topology-path", "", "result file")
	flags.StringVar(&o.Paths.ExpiresAt, "expires-at-path", "", "result file")
	flags.StringVar(&o.Paths.ConsoleURL, "console-url-path", "", "result file")
	flags.StringVar(&o.Paths.Pool, "pool-path", "", "result file")
}

// bindParam leaves an invalid value to validate, which reports it in the param's own terms.
func (o *Options) bindParam(flags *flag.FlagSet, name, usage string, set func(string) *lessee.Problem) {
	flags.Func(name, usage, func(value string) error {
		o.invalidParam = cmp.Or(o.invalidParam, set(value))
		return nil
	})
}

// validate says what the user got wrong before anything is made.
func (o *Options) validate() error {
	if problem := cmp.Or(o.invalidParam, o.Validate()); problem != nil {
		return step.OfProblem(problem)
	}
	if o.WriteKubeconfig && o.KubeconfigDir == "" {
		return step.UserError("--write-kubeconfig needs --kubeconfig-dir")
	}
	if !kubeconfigFileName.MatchString(o.kubeconfigFile()) {
		return step.UserError("kubeconfig-file %q is not a file name: use at most 63 letters, digits, dots, dashes and underscores, and start with a letter or digit", o.KubeconfigFile)
	}
	return nil
}

// path is the file of a result.
func (p *ResultPaths) path(result string) string {
	return map[string]string{
		lessee.ResultLease: p.Lease, lessee.ResultKubeconfigSecret: p.KubeconfigSecret, lessee.ResultAPIEndpoint: p.APIEndpoint,
		lessee.ResultOCPVersion: p.OCPVersion, lessee.ResultTopology: p.Topology, lessee.ResultExpiresAt: p.ExpiresAt,
		lessee.ResultConsoleURL: p.ConsoleURL, lessee.ResultPool: p.Pool,
	}[result]
}
