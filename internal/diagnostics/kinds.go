package diagnostics

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	discoveryv2 "k8s.io/api/apidiscovery/v2"
)

// aggregatedDiscovery asks for all kinds in one answer. Before Kubernetes 1.30, the same format was called v2beta1.
const aggregatedDiscovery = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList," +
	"application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList"

// kind is a kind of object whose conditions are saved.
type kind struct {
	group, version, resource, name string
}

var workloads = []kind{
	{"apps", "v1", "deployments", "Deployment"},
	{"apps", "v1", "statefulsets", "StatefulSet"},
	{"apps", "v1", "daemonsets", "DaemonSet"},
	{"batch", "v1", "jobs", "Job"},
}

// kubernetesGroups are Kubernetes' own groups, without their suffix .k8s.io.
// That suffix alone does not identify them, because custom resources such as the Gateway API have it too.
var kubernetesGroups = strings.Fields(`admissionregistration apiextensions apiregistration authentication authorization
	certificates coordination discovery events flowcontrol.apiserver internal.apiserver lifecycle metrics networking
	node rbac.authorization resource scheduling storage storagemigration`)

func (k kind) String() string { return k.resource + "." + k.group }

func ofOpenShift(group string) bool { return strings.HasSuffix(group, ".openshift.io") }

func ofKubernetes(group string) bool {
	name, hasSuffix := strings.CutSuffix(group, ".k8s.io")
	return !strings.Contains(group, ".") || hasSuffix && slices.Contains(kubernetesGroups, name)
}

// customKinds returns the kinds beyond Kubernetes' own that can be listed, with those of OpenShift last.
func (c *collector) customKinds(ctx context.Context) ([]kind, error) {
	ctx, cancel := c.withKindTimeout(ctx)
	defer cancel()
	body, err := c.get(ctx, "apis", aggregatedDiscovery, nil)
	if err != nil {
		return nil, err
	}
	defer body.Close()

	var groups discoveryv2.APIGroupDiscoveryList
	if err := json.NewDecoder(io.LimitReader(body, maxPageBytes)).Decode(&groups); err != nil {
		return nil, err
	}
	if groups.Kind == "APIGroupList" {
		return nil, errors.New("the API server has no aggregated discovery")
	}

	var first, last []kind
	for _, group := range groups.Items {
		switch {
		case ofKubernetes(group.Name):
		case ofOpenShift(group.Name):
			last = append(last, c.kindsOf(group)...)
		default:
			first = append(first, c.kindsOf(group)...)
		}
	}
	return append(first, last...), nil
}

// kindsOf returns each kind in the first version that has it. Discovery lists the preferred version first.
func (c *collector) kindsOf(group discoveryv2.APIGroupDiscovery) []kind {
	var kinds []kind
	for _, version := range group.Versions {
		if version.Freshness == discoveryv2.DiscoveryFreshnessStale {
			c.out.report("conditions of "+group.Name+"/"+version.Version, errors.New("its API server is unavailable"))
			continue
		}
		for _, r := range version.Resources {
			known := slices.ContainsFunc(kinds, func(k kind) bool { return k.resource == r.Resource })
			if !known && r.ResponseKind != nil && slices.Contains(r.Verbs, "list") {
				kinds = append(kinds, kind{group.Name, version.Version, r.Resource, r.ResponseKind.Kind})
			}
		}
	}
	return kinds
}
