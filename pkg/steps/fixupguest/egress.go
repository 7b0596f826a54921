package fixupguest

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/guest"
)

const (
	configAPI     = "config.openshift.io/v1"
	trustedCAName = "user-ca-bundle"
)

type mirrorSpec struct {
	ByDigest []v1alpha1.ImageMirror `json:"imageDigestMirrors,omitempty"`
	ByTag    []v1alpha1.ImageMirror `json:"imageTagMirrors,omitempty"`
}

type proxySpec struct {
	v1alpha1.Proxy `json:",inline"`
	TrustedCA      corev1.LocalObjectReference `json:"trustedCA"`
}

func (f *fixup) setMirrors(ctx context.Context) error {
	mirrors := f.id.egress.Mirrors
	if len(mirrors) == 0 {
		return nil
	}
	for kind, spec := range map[string]mirrorSpec{"ImageDigestMirrorSet": {ByDigest: mirrors}, "ImageTagMirrorSet": {ByTag: mirrors}} {
		collection := "/apis/" + configAPI + "/" + strings.ToLower(kind) + "s"
		if err := setSpec(ctx, f, collection, "guestcluster", metav1.TypeMeta{APIVersion: configAPI, Kind: kind}, spec); err != nil {
			return err
		}
	}
	return nil
}

func (f *fixup) setProxy(ctx context.Context) error {
	config, spec := f.id.egress, proxySpec{}
	if len(config.TrustedCA) > 0 {
		if err := f.setConfig(ctx, trustedCAName, egress.TrustedCAKey, config.TrustedCA); err != nil {
			return err
		}
		spec.TrustedCA.Name = trustedCAName
	}
	if config.HasProxy() {
		// The network operator adds the pod, service and machine networks itself.
		spec.Proxy = config.Proxy
		spec.NoProxy = config.NoProxy(append([]string{".testing", f.address}, f.id.apps.Patterns()...)...)
	}
	if spec == (proxySpec{}) {
		return nil
	}
	return setSpec(ctx, f, "/apis/"+configAPI+"/proxies", "cluster", metav1.TypeMeta{}, spec)
}

// checkEgressFiles returns an error until the node's files have the template's proxy, trusted CA and image mirrors.
// The MachineConfigPool can report that it is updated when it has the new SSH key, but not yet these settings.
func (f *fixup) checkEgressFiles(ctx context.Context) error {
	config := f.id.egress
	var mirrors []string
	for _, entry := range config.Mirrors {
		for _, mirror := range entry.Mirrors {
			if mirror != entry.Source { // OpenShift may drop such a mirror
				mirrors = append(mirrors, string(mirror), "digest-only", "tag-only")
			}
		}
	}
	for _, file := range []struct {
		setting, path string
		texts         []string
	}{
		{"proxy", "/etc/mco/proxy.env", strings.Fields(config.Proxy.HTTPProxy + " " + config.Proxy.HTTPSProxy)},
		{"trusted CA", "/etc/pki/ca-trust/source/anchors/openshift-config-user-ca-bundle.crt", strings.Fields(string(config.TrustedCA))},
		{"image mirrors", "/etc/containers/registries.conf", mirrors},
	} {
		if err := f.fileContains(ctx, file.path, file.texts); err != nil {
			return fmt.Errorf("the node does not have the template's %s: %w", file.setting, err)
		}
	}
	return nil
}

func (f *fixup) fileContains(ctx context.Context, path string, texts []string) error {
	if len(texts) == 0 {
		return nil
	}
	raw, err := f.link.Read(ctx, guest.Root, path)
	if err != nil {
		return err
	}
	content := string(raw)
	for _, text := range texts {
		if !strings.Contains(content, text) {
			return fmt.Errorf("%s is not updated", path)
		}
	}
	return nil
}
