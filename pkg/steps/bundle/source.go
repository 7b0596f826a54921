package bundle

import (
	"flag"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/internal/base/crcbundle"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	// mirror is where Red Hat publishes bundles, a directory for each version.
	mirror = "https://mirror.openshift.com/pub/cgw/crc/bundles/openshift/"
	// formerMirror is where it did until September 2026.
	formerMirror = "https://mirror.openshift.com/pub/openshift-v4/clients/crc/bundles/openshift/"
	// okdRepository has an image for each OKD bundle, tagged with its version (crc-org/snc gen-bundle-image.sh).
	okdRepository = "quay.io/crcont/okd-bundle"
)

// hosts are those that publish bundles.
var hosts = []string{"mirror.openshift.com", "developers.redhat.com"}

// Source says which bundle is wanted and where from.
type Source struct {
	// Version and Arch of the bundle.
	Version, Arch string
	// BundleURL and SHA256URL override the public mirror's, SHA256 the list of checksums.
	BundleURL, SHA256URL, SHA256 string
	// CABundle is an optional file of certificates to trust besides the system's.
	CABundle string
	// KeysDir is an optional folder of OpenPGP keys that may sign lists of checksums, besides Red Hat's.
	KeysDir string
	// MaxBundleSize bounds the download, as a quantity.
	MaxBundleSize string
	// Preset is the distribution in the bundle; empty for openshift.
	Preset v1alpha1.CRCPreset
}

// Bind declares the flags.
func (s *Source) Bind(flags *flag.FlagSet) {
	s.BindName(flags)
	flags.StringVar(&s.BundleURL, "bundle-url", "", "URL of the bundle; empty for the public mirror's")
	flags.StringVar(&s.CABundle, "ca-bundle", "", "optional file of certificates to trust")
	flags.StringVar(&s.MaxBundleSize, "max-bundle-size", "", "download size limit")
}

// BindName declares the flags that name a bundle.
func (s *Source) BindName(flags *flag.FlagSet) {
	flags.StringVar(&s.Version, "version", "", "version of the bundle")
	flags.StringVar(&s.Arch, "arch", "", "architecture of the bundle")
	step.OptionalFunc(flags, "preset", "distribution in the bundle, openshift or okd", func(value string) error {
		s.Preset = v1alpha1.CRCPreset(value)
		return nil
	})
}

// BindChecksum declares the flags that say what the bundle's checksum is.
func (s *Source) BindChecksum(flags *flag.FlagSet) {
	flags.StringVar(&s.SHA256URL, "sha256-url", "", "URL of the list of checksums; empty for the one beside the bundle")
	flags.StringVar(&s.SHA256, "sha256", "", "checksum of the bundle; overrides the list")
	flags.StringVar(&s.KeysDir, "trusted-keys", "", "optional directory of OpenPGP public keys that may sign the list")
}

var (
	versionPattern = regexp.MustCompile(`^[0-9]+\.[0-9]+\.[0-9]+([-.+][0-9a-z.-]+)?$`)
	sumPattern     = regexp.MustCompile(`^[0-9a-f]{64}$`)
)

// ValidateName checks the flags of BindName.
func (s *Source) ValidateName() error {
	if !versionPattern.MatchString(s.Version) || len(s.Version) > 40 {
		return step.UserError("version %q is not a version: write the bundle's OpenShift version as three numbers without a leading v, such as 4.22.14", s.Version)
	}
	if problem := crcbundle.VersionProblem(s.Version); problem != "" {
		return step.UserError("version %s", problem)
	}
	if s.Arch != "amd64" && s.Arch != "arm64" {
		return step.UserError("arch %q is neither amd64 nor arm64", s.Arch)
	}
	if problem := crcbundle.PresetProblem(s.Preset, s.Version, s.Arch); problem != "" {
		return step.UserError("preset %s", problem)
	}
	return nil
}

// Validate checks all flags.
func (s *Source) Validate() error {
	if err := s.ValidateName(); err != nil {
		return err
	}
	for name, value := range map[string]string{"bundle-url": s.BundleURL, "sha256-url": s.SHA256URL} {
		if value == "" {
			continue
		}
		u, err := url.Parse(value)
		if name == "bundle-url" && s.image() {
			if _, err := parseImage(value); err != nil {
				return step.UserError("bundle-url %q is not an image such as oci://quay.io/crcont/openshift-bundle:4.22.14: %w", value, err)
			}
			continue
		}
		switch {
		case err == nil && u.User != nil:
			return step.UserError("%s contains credentials, which anyone who can read the CRCBundle would see: use a URL without credentials, and put the login in Secret pull-secret", name)
		case err != nil || u.Scheme != "https" || u.Hostname() == "":
			return step.UserError("%s %q is not a URL such as https://host/path", name, value)
		}
	}
	if s.SHA256URL != "" && s.image() {
		return step.UserError("sha256-url does not apply to an image: set sha256, or the image's digest")
	}
	if s.SHA256 != "" && !sumPattern.MatchString(s.SHA256) {
		return step.UserError("sha256 %q is not 64 hexadecimal digits in lower case", s.SHA256)
	}
	_, err := s.maxBytes()
	return err
}

func (s *Source) maxBytes() (int64, error) {
	size, err := resource.ParseQuantity(s.MaxBundleSize)
	if err != nil || size.Sign() <= 0 {
		return 0, step.UserError("max-bundle-size %q is not a quantity such as 20Gi", s.MaxBundleSize)
	}
	return size.Value(), nil
}

// Name is the name of the CRCBundle and of its golden volume.
func (s *Source) Name() string { return s.Preset.BundleName(s.Version, s.Arch) }

// URL is where the bundle is.
func (s *Source) URL() string {
	if s.BundleURL != "" {
		return s.BundleURL
	}
	if s.okd() {
		return imageScheme + okdRepository + ":" + s.Version
	}
	return mirror + fmt.Sprintf("%s/crc_libvirt_%s_%s.crcbundle", s.Version, s.Version, s.Arch)
}

// image says whether the bundle comes from a registry.
func (s *Source) image() bool { return strings.HasPrefix(s.URL(), imageScheme) }

func (s *Source) okd() bool { return s.Preset == v1alpha1.PresetOKD }

// publicImage says whether the bundle is the image that crc's team publishes, which must be signed.
func (s *Source) publicImage() bool { return s.okd() && s.BundleURL == "" }

// publisher is where the bundles of the preset are.
func (s *Source) publisher() string {
	if s.okd() {
		return okdRepository
	}
	return mirror
}

// listURL is where the list of checksums is.
func (s *Source) listURL() string {
	if s.SHA256URL != "" {
		return s.SHA256URL
	}
	return sibling(s.URL(), "sha256sum.txt")
}

// signatureOf is where the clear-signed form of a list is.
func signatureOf(list string) string {
	u, err := url.Parse(list)
	if err != nil {
		return list
	}
	u.Path, u.RawPath = u.Path+".sig", ""
	return u.String()
}

// fileName is the bundle's name in the list of checksums.
func (s *Source) fileName() string {
	u, err := url.Parse(s.URL())
	if err != nil {
		return ""
	}
	return path.Base(u.Path)
}

// versionsURL is where a person sees which versions there are.
func (s *Source) versionsURL() string {
	if s.BundleURL == "" {
		return mirror
	}
	return sibling(s.URL(), "")
}

// needsSignature says whether the list is the one beside a bundle on Red Hat's
// hosts. crc accepts only its signed form (pkg/crc/machine/bundle/metadata.go, getVerifiedHash).
func (s *Source) needsSignature() bool {
	u, err := url.Parse(s.URL())
	return err == nil && s.SHA256URL == "" && slices.Contains(hosts, u.Hostname())
}

// allows says whether a host may send an unsigned list: a publisher's, or one that the
// author of the bundle named in so many words.
func (s *Source) allows(host string) bool {
	for _, h := range hosts {
		if h == host {
			return true
		}
	}
	for _, given := range []string{s.BundleURL, s.SHA256URL} {
		if u, err := url.Parse(given); err == nil && given != "" && u.Hostname() == host {
			return true
		}
	}
	return false
}

// sibling is the URL of another file in the same directory, without the query.
func sibling(of, name string) string {
	u, err := url.Parse(of)
	if err != nil {
		return of
	}
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: path.Dir(u.Path) + "/" + name}).String()
}
