// Package settings parses the controller's flags and its ConfigMap, for the controller and for the plugin's check.
package settings

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/plan"
)

const (
	// Name is that of the ConfigMap, in the controller's namespace.
	Name = "config-controller"
	// exampleKey holds documentation in the ConfigMaps of knative and Tekton.
	exampleKey = "_example"
	maxThreads = 1024
)

// Values are the controller's settings. Their maps and slices are shared, and never changed.
type Values struct {
	IngressDomain     string
	RouteLabels       labels.Set
	RouteSourceRanges []string
	StepPullSecrets   []string
	SweepDryRun       bool
	Threads           int
}

// key converts between one field and its text.
type key struct {
	parse  func(*Values, string) error
	format func(Values) string
}

var keys = map[string]key{
	"ingress-domain":         {(*Values).setDomain, func(v Values) string { return v.IngressDomain }},
	"route-labels":           {(*Values).setLabels, func(v Values) string { return v.RouteLabels.String() }},
	"route-source-ranges":    {(*Values).setRanges, func(v Values) string { return strings.Join(v.RouteSourceRanges, ",") }},
	"step-pull-secrets":      {(*Values).setPullSecrets, func(v Values) string { return strings.Join(v.StepPullSecrets, ",") }},
	"sweep-dry-run":          {(*Values).setDryRun, func(v Values) string { return strconv.FormatBool(v.SweepDryRun) }},
	"threads-per-controller": {(*Values).setThreads, func(v Values) string { return strconv.Itoa(v.Threads) }},
}

// Parse returns the values of the flags, with those replaced that the ConfigMap has a key for.
// An error names every invalid key, and comes with no values.
func Parse(flags Values, configMap *corev1.ConfigMap) (Values, error) {
	values := flags
	var problems []string
	for _, name := range slices.Sorted(maps.Keys(configMap.Data)) {
		key, known := keys[name]
		switch {
		case name == exampleKey:
		case !known:
			problems = append(problems, fmt.Sprintf("%s: unknown key: use one of %s", name, strings.Join(slices.Sorted(maps.Keys(keys)), ", ")))
		default:
			if err := key.parse(&values, strings.TrimSpace(configMap.Data[name])); err != nil {
				problems = append(problems, fmt.Sprintf("%s: %.200s", name, err))
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(configMap.BinaryData)) {
		problems = append(problems, name+": move it from binaryData to data")
	}
	if len(problems) > 0 {
		return Values{}, errors.New(strings.Join(problems, "; "))
	}
	return values, nil
}

// String lists all settings as KEY="VALUE".
func (v Values) String() string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(keys)) {
		pairs = append(pairs, fmt.Sprintf("%s=%q", name, keys[name].format(v)))
	}
	return strings.Join(pairs, " ")
}

// List splits at commas and white space.
func List(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }

// routeLabels parses key=value,key=value, and refuses the labels that the controller sets.
func routeLabels(text string) (labels.Set, error) {
	set, err := labels.ConvertSelectorToLabelsMap(text)
	if err != nil {
		return nil, fmt.Errorf("%w: write key=value,key=value", err)
	}
	for key := range set {
		if key == guestcluster.ManagedByLabel || strings.HasPrefix(key, guestcluster.GroupName+"/") {
			return nil, fmt.Errorf("label %s is set by the controller: use another key", key)
		}
	}
	return set, nil
}

func (v *Values) setDomain(text string) error {
	if text != "" && len(validation.IsDNS1123Subdomain(text)) > 0 {
		return fmt.Errorf("%q is not a DNS name: write one in lower case, such as apps.example.com", text)
	}
	v.IngressDomain = text
	return nil
}

func (v *Values) setLabels(text string) (err error) {
	pairs := List(text)
	if v.RouteLabels, err = routeLabels(strings.Join(pairs, ",")); err == nil && len(v.RouteLabels) < len(pairs) {
		return fmt.Errorf("%q repeats a label: keep one", text)
	}
	return err
}

func (v *Values) setRanges(text string) (err error) {
	entries := List(text)
	v.RouteSourceRanges, err = plan.SourceRanges(entries)
	for n, cidr := range v.RouteSourceRanges {
		if strings.HasSuffix(cidr, "/0") {
			return fmt.Errorf("%q would open every restricted cluster to all addresses: write those from which pods reach the router", entries[n])
		}
	}
	return err
}

func (v *Values) setPullSecrets(text string) error {
	v.StepPullSecrets = nil
	for _, name := range List(text) {
		if len(validation.IsDNS1123Subdomain(name)) > 0 {
			return fmt.Errorf("%q is not the name of a Secret: write names without a namespace, separated by commas", name)
		}
		if !slices.Contains(v.StepPullSecrets, name) {
			v.StepPullSecrets = append(v.StepPullSecrets, name)
		}
	}
	return nil
}

func (v *Values) setDryRun(text string) (err error) {
	if v.SweepDryRun, err = strconv.ParseBool(text); err != nil {
		return fmt.Errorf("%q is neither true nor false", text)
	}
	return nil
}

func (v *Values) setThreads(text string) (err error) {
	if v.Threads, err = strconv.Atoi(text); err != nil || v.Threads < 1 || v.Threads > maxThreads {
		return fmt.Errorf("%q is not a number from 1 to %d", text, maxThreads)
	}
	return nil
}
