package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/rig/builds"
)

const (
	openshiftModule  = "github.com/openshift/api@v0.0.0-20250609083529-2b129d95495e"
	hypershiftModule = "github.com/openshift/hypershift/api@v0.0.0-20251120083117-dea6d2f24af6"
	hypershiftDir    = "hypershift/v1beta1"
)

// openshiftFiles are kinds that are whole; ClusterVersion is for guests only.
var openshiftFiles = map[string]string{
	"imagedigestmirrorsets.yaml":      "config/v1/zz_generated.crd-manifests/0000_10_config-operator_01_imagedigestmirrorsets.crd.yaml",
	"imagecontentsourcepolicies.yaml": "operator/v1alpha1/zz_generated.crd-manifests/0000_10_config-operator_01_imagecontentsourcepolicies.crd.yaml",
	"guest/consoles.yaml":             "config/v1/zz_generated.crd-manifests/0000_10_config-operator_01_consoles.crd.yaml",
	"guest/clusterversions.yaml":      "config/v1/zz_generated.crd-manifests/0000_00_cluster-version-operator_01_clusterversions-Default.crd.yaml",
}

func writeOpenShift() error {
	dir, err := builds.ModuleDir(context.Background(), "", openshiftModule)
	if err != nil {
		return err
	}
	for target, file := range openshiftFiles {
		crd, err := readYAML(filepath.Join(dir, file))
		if err != nil {
			return err
		}
		if err := write(target, fmt.Sprintf(header, openshiftModule, file), crd); err != nil {
			return err
		}
	}
	return nil
}

// writeHyperShift merges the parts of a kind that HyperShift's installer merges:
// what no feature gate guards, what the gates of the default set guard, and
// what is written by hand.
func writeHyperShift() error {
	module, err := builds.ModuleDir(context.Background(), "", hypershiftModule)
	if err != nil {
		return err
	}
	dir := filepath.Join(module, hypershiftDir)
	gates, err := defaultGates(filepath.Join(dir, "featuregates/featureGate-Hypershift-Default.yaml"))
	if err != nil {
		return err
	}
	for _, plural := range []string{"hostedclusters", "nodepools"} {
		name := plural + ".hypershift.openshift.io"
		parts := []string{filepath.Join(dir, "zz_generated.featuregated-crd-manifests", name, "AAA_ungated.yaml")}
		for _, gate := range gates {
			parts = append(parts, filepath.Join(dir, "zz_generated.featuregated-crd-manifests", name, gate+".yaml"))
		}
		byHand, err := filepath.Glob(filepath.Join(dir, "manual-override-crd-manifests", name, "*.yaml"))
		if err != nil {
			return err
		}
		crd, err := mergeFiles(append(parts, byHand...))
		if err != nil {
			return fmt.Errorf("merge %s: %w", name, err)
		}
		delete(crd["metadata"].(map[string]any), "annotations")
		if err := write(plural+".yaml", fmt.Sprintf(header, hypershiftModule, hypershiftDir), crd); err != nil {
			return err
		}
	}
	return nil
}

func defaultGates(file string) ([]string, error) {
	content, err := readYAML(file)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(content["status"])
	if err != nil {
		return nil, err
	}
	var status struct {
		FeatureGates []struct{ Enabled []struct{ Name string } }
	}
	if err := json.Unmarshal(text, &status); err != nil {
		return nil, fmt.Errorf("read the default feature gates: %w", err)
	}
	var names []string
	for _, set := range status.FeatureGates {
		for _, gate := range set.Enabled {
			names = append(names, gate.Name)
		}
	}
	return names, nil
}

// mergeFiles leaves out files of gates that guard nothing in a kind.
func mergeFiles(files []string) (map[string]any, error) {
	merged := map[string]any{}
	for _, file := range files {
		part, err := readYAML(file)
		if os.IsNotExist(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		merge(merged, part)
	}
	return merged, nil
}

// merge adds fields; of two different values the later wins, as when both are
// applied by the server. The only version is merged like a field.
func merge(into, from map[string]any) {
	for key, value := range from {
		oldFields, oldIs := into[key].(map[string]any)
		fields, is := value.(map[string]any)
		oldList, _ := into[key].([]any)
		list, _ := value.([]any)
		switch {
		case oldIs && is:
			merge(oldFields, fields)
		case key == "versions" && len(oldList) == 1 && len(list) == 1:
			merge(oldList[0].(map[string]any), list[0].(map[string]any))
		default:
			into[key] = value
		}
	}
}

func readYAML(file string) (map[string]any, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var content map[string]any
	if err := yaml.Unmarshal(text, &content); err != nil {
		return nil, fmt.Errorf("parse %s: %w", file, err)
	}
	return content, nil
}
