package settings

import (
	"errors"
	"flag"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/pkg/plan"
)

// Bind declares the controller's flags that set the values. The default number of threads is the one that v has.
func (v *Values) Bind(flags *flag.FlagSet) {
	flags.StringVar(&v.IngressDomain, "ingress-domain", "",
		"base domain of guest cluster hostnames; defaults to spec.domain of ingresses.config.openshift.io/cluster")
	flags.Func("route-labels",
		"labels of every Route, as key=value,key=value, for routers that select by label", v.addLabels)
	flags.Func("route-source-ranges", "comma-separated CIDRs from which this cluster's pods reach the router; "+
		"added to every template.allowedSourceRanges", v.addRanges)
	flags.Func("step-pull-secret",
		"name of an image pull secret for the pods of all runs, in each run's namespace; can be repeated", v.addPullSecret)
	flags.BoolVar(&v.SweepDryRun, "sweep-dry-run", false,
		"report orphaned objects of deleted instances without deleting them")
	flags.Func("threads-per-controller",
		fmt.Sprintf("number of concurrent reconciles per controller (default %d)", v.Threads), v.setThreads)
}

func (v *Values) addLabels(text string) error {
	set, err := routeLabels(text)
	v.RouteLabels = labels.Merge(v.RouteLabels, set)
	return err
}

func (v *Values) addRanges(text string) error {
	ranges, err := plan.SourceRanges(List(text))
	v.RouteSourceRanges = append(v.RouteSourceRanges, ranges...)
	return err
}

func (v *Values) addPullSecret(name string) error {
	if len(validation.IsDNS1123Subdomain(name)) > 0 {
		return errors.New("write the name of one Secret, without a namespace; repeat the flag for several")
	}
	if !slices.Contains(v.StepPullSecrets, name) {
		v.StepPullSecrets = append(v.StepPullSecrets, name)
	}
	return nil
}
