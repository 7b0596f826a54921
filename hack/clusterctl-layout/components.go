package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/yaml"
	sigsyaml "sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// escaper hides text from clusterctl's variable substitution.
var escaper = strings.NewReplacer("$$", "$$$$", "${", "$${")

type name struct {
	Name      string `json:"name"`
	Namespace string `json:"namespace"`
}

type object struct {
	Kind     string `json:"kind"`
	Metadata name   `json:"metadata"`
	Subjects []name `json:"subjects"`
}

// namespaces lists the values that clusterctl would replace with its target namespace.
func (o object) namespaces() []string {
	if o.Kind == "Namespace" {
		return []string{o.Metadata.Name}
	}
	all := []string{o.Metadata.Namespace}
	for _, subject := range o.Subjects {
		all = append(all, subject.Namespace)
	}
	return all
}

// tolerateControlPlane lets a Deployment run where Cluster API's managers can. In a cluster that manages itself, only
// the control plane is left while the only worker is replaced.
func tolerateControlPlane(document []byte) ([]byte, error) {
	var deployment appsv1.Deployment
	if err := sigsyaml.UnmarshalStrict(document, &deployment); err != nil {
		return nil, err
	}
	pod := &deployment.Spec.Template.Spec
	pod.Tolerations = append(pod.Tolerations,
		corev1.Toleration{Key: "node-role.kubernetes.io/control-plane", Effect: corev1.TaintEffectNoSchedule})
	return sigsyaml.Marshal(deployment)
}

// split separates the objects of the bundles' namespace, because a provider has only one.
func split(manifests io.Reader) (components, bundles string, _ error) {
	reader := yaml.NewYAMLReader(bufio.NewReader(manifests))
	hasController := false
	var images []string
	for {
		document, err := reader.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		var o object
		if err := errors.Join(err, yaml.Unmarshal(document, &o)); err != nil {
			return "", "", fmt.Errorf("parse the manifests: %w", err)
		}
		text := "---\n" + strings.TrimPrefix(strings.TrimPrefix(string(document), "\ufeff"), "---\n")
		switch {
		case o.Kind == "":
		case strings.Contains(text, "ko://"):
			return "", "", fmt.Errorf("%s %s has an unresolved image: use the output of ko resolve", o.Kind, o.Metadata.Name)
		case slices.Contains(o.namespaces(), guestcluster.BundleNamespace):
			bundles += text
		case slices.ContainsFunc(o.namespaces(), func(n string) bool { return n != "" && n != guestcluster.SystemNamespace }):
			return "", "", fmt.Errorf("%s %s names a namespace that clusterctl would replace with %s: remove it from the manifests", o.Kind, o.Metadata.Name, guestcluster.SystemNamespace)
		case o.Kind == "Deployment":
			tolerant, err := tolerateControlPlane(document)
			if err != nil {
				return "", "", fmt.Errorf("edit Deployment %s: %w", o.Metadata.Name, err)
			}
			components += "---\n" + escaper.Replace(string(tolerant))
			hasController = true
		default:
			text, found := withVariable(escaper.Replace(text))
			components, images = components+text, append(images, found...)
		}
	}
	if !hasController {
		return "", "", errors.New("the manifests have no Deployment: use the output of ko resolve -f config/ -f tasks/ -f pipelines/")
	}
	return components + listing(slices.Compact(slices.Sorted(slices.Values(images)))), bundles, nil
}
