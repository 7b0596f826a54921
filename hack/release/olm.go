package main

import (
	_ "embed"
	"errors"
	"fmt"
	"log"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/operator-framework/api/pkg/manifests"
	"github.com/operator-framework/api/pkg/validation"
)

const (
	controller      = "guestcluster-controller"
	systemNamespace = "guestcluster-system"
	packageName     = "guestcluster"
	channelName     = "candidate"
	csvFile         = "olm/bundle/manifests/guestcluster.clusterserviceversion.yaml"
)

//go:embed extension.yaml
var extensionTemplate string

var bundleAnnotations = map[string]string{
	"operators.operatorframework.io.bundle.mediatype.v1":       "registry+v1",
	"operators.operatorframework.io.bundle.manifests.v1":       "manifests/",
	"operators.operatorframework.io.bundle.metadata.v1":        "metadata/",
	"operators.operatorframework.io.bundle.package.v1":         packageName,
	"operators.operatorframework.io.bundle.channels.v1":        channelName,
	"operators.operatorframework.io.bundle.channel.default.v1": channelName,
}

// writeOLM splits release.yaml into a bundle and resources.yaml. See docs/adr/0026-olm-installs-the-controller.md.
func (r release) writeOLM() error {
	text, readErr := r.read("release.yaml")
	objects, decodeErr := decode(text)
	csv, csvErr := r.newCSV()
	if err := errors.Join(readErr, decodeErr, csvErr); err != nil {
		return err
	}
	marker := r.marker()
	var rest []*object
	for _, o := range objects {
		var err error
		switch kind, own := o.GetKind(), o.GetName() == controller; {
		case kind == "CustomResourceDefinition":
			err = errors.Join(addCRD(csv, o), writeYAML(r, "olm/bundle/manifests/"+o.GetName()+".yaml", o))
		case own && kind == "Deployment":
			err = addDeployment(csv, o, marker.GetName())
		case own && kind == "ClusterRole":
			err = addClusterRole(csv, o)
		case own && (kind == "ServiceAccount" || kind == "ClusterRoleBinding"): // OLM creates them for clusterPermissions.
		default:
			rest = append(rest, o)
		}
		if err != nil {
			return fmt.Errorf("add %s %s to the bundle: %w", o.GetKind(), o.GetName(), err)
		}
	}
	extension := strings.ReplaceAll(extensionTemplate, "BUNDLE_VERSION", csv.Spec.Version.String())
	if err := errors.Join(writeYAML(r, csvFile, csv), writeYAML(r, "olm/resources.yaml", append(rest, marker)...),
		r.write("olm/extension.yaml", []byte(extension)), r.writeBundleMetadata(), r.writeCatalog(csv)); err != nil {
		return err
	}
	return validateBundle(filepath.Join(r.out, "olm", "bundle"))
}

// marker returns the empty ConfigMap that ends resources.yaml.
func (r release) marker() *object {
	marker := &object{}
	marker.SetAPIVersion("v1")
	marker.SetKind("ConfigMap")
	marker.SetNamespace(systemNamespace)
	marker.SetName("guestcluster-resources-" + r.version)
	marker.SetLabels(map[string]string{"app.kubernetes.io/part-of": "guestcluster", versionLabel: r.version})
	return marker
}

func (r release) writeBundleMetadata() error {
	dockerfile := []byte("FROM scratch\nCOPY manifests /manifests/\nCOPY metadata /metadata/\n")
	for _, key := range slices.Sorted(maps.Keys(bundleAnnotations)) {
		dockerfile = fmt.Appendf(dockerfile, "LABEL %s=%s\n", key, bundleAnnotations[key])
	}
	return errors.Join(r.write("olm/bundle.Dockerfile", dockerfile),
		writeYAML(r, "olm/bundle/metadata/annotations.yaml", map[string]map[string]string{"annotations": bundleAnnotations}))
}

// validateBundle omits the multi-architecture validator, which runs docker, and the deprecated ones.
func validateBundle(directory string) error {
	bundle, err := manifests.GetBundleFromDir(directory)
	if err != nil {
		return fmt.Errorf("load the OLM bundle: %w", err)
	}
	validators := validation.DefaultBundleValidators.WithValidators(validation.ObjectValidator,
		validation.OperatorHubV2Validator, validation.StandardCapabilitiesValidator, validation.StandardCategoriesValidator,
		validation.AlphaDeprecatedAPIsValidator, validation.GoodPracticesValidator)
	for _, result := range validators.Validate(bundle.ObjectsToValidate()...) {
		for _, warning := range result.Warnings {
			log.Print(warning)
		}
		for _, problem := range result.Errors {
			err = errors.Join(err, fmt.Errorf("the OLM bundle is invalid: %s: %w", result.Name, problem))
		}
	}
	return err
}
