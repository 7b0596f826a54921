package crc

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/internal/base/yamllimit"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

const (
	bundleConfigName = "config-bundles"
	// bundleConfigText names the ConfigMap in messages.
	bundleConfigText = "ConfigMap " + guestcluster.SystemNamespace + "/" + bundleConfigName

	classKey    = "storage-class"
	templateKey = "template"
	limitKey    = "max-per-namespace"
	mirrorKey   = "mirror"

	defaultBundleLimit = 16
)

// mirrorPattern leaves room for the name of a bundle in the field bundleURL.
var mirrorPattern = regexp.MustCompile(`^(https|oci)://[^\s/?#@\\]{1,260}(/[^\s?#@]{1,600})?$`)

// bundleConfig is what an administrator has set for the bundles that pools create. Nil leaves a setting to the pools.
type bundleConfig struct {
	class    *string
	template *v1alpha1.ChildTemplate
	limit    int
	// mirror has no slash at its end, and is empty for the public one.
	mirror string
}

// readBundleConfig reads live: it is needed only while a bundle is missing or stalled.
func (p *Provider) readBundleConfig(ctx context.Context) (bundleConfig, error) {
	found, err := p.Kube.CoreV1().ConfigMaps(guestcluster.SystemNamespace).Get(ctx, bundleConfigName, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return parseBundleConfig(nil)
	}
	if err != nil {
		return bundleConfig{}, fmt.Errorf("read %s: %w", bundleConfigText, err)
	}
	config, err := parseBundleConfig(found.Data)
	if err != nil {
		return config, kit.Waitf(v1alpha1.ReasonBundleFailed, "ask a cluster administrator to correct %s: %v", bundleConfigText, err)
	}
	return config, nil
}

func parseBundleConfig(data map[string]string) (bundleConfig, error) {
	config := bundleConfig{limit: defaultBundleLimit}
	for _, key := range slices.Sorted(maps.Keys(data)) {
		if err := config.set(key, string(savedtext.Normalize([]byte(data[key])))); err != nil {
			return config, fmt.Errorf("key %s: %w", key, err)
		}
	}
	return config, nil
}

func (c *bundleConfig) set(key, value string) (err error) {
	switch word := strings.TrimSpace(value); key {
	case classKey:
		if c.class = &word; word != "" && len(validation.IsDNS1123Subdomain(word)) > 0 {
			return fmt.Errorf("%q is not the name of a StorageClass", word)
		}
	case limitKey:
		if c.limit, err = strconv.Atoi(word); err != nil || c.limit < 0 {
			return fmt.Errorf("%q is not a whole number of 0 or more", word)
		}
	case mirrorKey:
		c.mirror = strings.TrimRight(word, "/")
		if word != "" && !mirrorPattern.MatchString(c.mirror) {
			return errors.New("write a URL without credentials or a query, " +
				"such as https://files.example.com/bundles or oci://registry.example.com/crcont")
		}
	case templateKey:
		err = yamllimit.Check([]byte(value))
		if err != nil {
			return err
		}
		c.template = &v1alpha1.ChildTemplate{}
		if err := yaml.UnmarshalStrict([]byte(value), c.template); err != nil {
			return err
		}
		if problem := plan.BundleSpecProblem(&v1alpha1.CRCBundleSpec{Template: c.template}); problem != "" {
			return errors.New(problem)
		}
	default:
		return fmt.Errorf("it is none of %s, %s, %s and %s", mirrorKey, classKey, templateKey, limitKey)
	}
	return nil
}

// settings prefers the administrator's to those in the spec that a pool would give its bundle.
func (c bundleConfig) settings(pool *v1alpha1.ClusterPool, spec v1alpha1.CRCBundleSpec) plan.BundleSettings {
	s := plan.BundleSettings{StorageClassName: spec.StorageClassName, Template: spec.Template, BundleURL: c.bundleURL(spec)}
	if c.class != nil {
		s.StorageClassName = *c.class
	}
	if c.template != nil {
		s.Template = c.template
	}
	if c.class == nil || c.template == nil {
		s.Pool = pool.Namespace + "/" + pool.Name
	}
	return s
}

// bundleURL uses the names under which crc's team publishes files and images. It is empty without a mirror.
func (c bundleConfig) bundleURL(spec v1alpha1.CRCBundleSpec) string {
	preset, file := "openshift", "crc_libvirt"
	if spec.Preset == v1alpha1.PresetOKD {
		preset, file = "okd", "crc_okd_libvirt"
	}
	switch {
	case c.mirror == "":
		return ""
	case strings.HasPrefix(c.mirror, "oci://"):
		return fmt.Sprintf("%s/%s-bundle:%s", c.mirror, preset, spec.Version)
	}
	return fmt.Sprintf("%s/%s/%s_%s_%s.crcbundle", c.mirror, spec.Version, file, spec.Version, spec.Arch)
}
