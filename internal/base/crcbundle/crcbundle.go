// Package crcbundle decides from a bundle's version and build time whether it can work, and names its networks.
package crcbundle

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Override is the field that accepts an expired bundle. A step names it only
// when it refuses one, which is how the controller recognizes that failure.
const Override = "allowExpiredBundle"

const (
	// testedMonths is from crc-org/crc test/e2e/features/cert_rotation.feature.
	testedMonths = 13
	// lifetimeMonths is that of the ingress CA, which OpenShift never renews.
	lifetimeMonths = 24
)

var (
	// In release-4.19 of openshift/cluster-kube-apiserver-operator, Run in
	// pkg/cmd/certregenerationcontroller/cmd.go did not start all its informers until
	// October 2025 (OCPBUGS-56551). crc's last 4.19 bundle, 4.19.13, is from September,
	// like its last OKD bundle, 4.19.0-okd-scos.19.
	cannotRenew = regexp.MustCompile(`^4\.19\.([0-9]|1[0-3])([-.+]|$)`)
	crcRelease  = regexp.MustCompile(`^[12]\.`)
)

// VersionProblem says why a well-formed version names no bundle, or is empty.
func VersionProblem(version string) string {
	if !crcRelease.MatchString(version) {
		return ""
	}
	return version + " is a version of crc itself: write the OpenShift version that `crc version` prints, such as 4.22.14"
}

// PresetProblem says why a preset has no bundle of a version and architecture, or is empty.
// The text follows the name of the preset's field. An empty version is that of a user's own disk.
func PresetProblem(preset v1alpha1.CRCPreset, version, arch string) string {
	okd, okdVersion := preset == v1alpha1.PresetOKD, strings.Contains(version, "okd")
	switch {
	case preset == "microshift":
		return "microshift is not supported, because it lacks the operators through which Guestcluster configures a guest: use openshift or okd"
	case !okd && preset != "" && preset != v1alpha1.PresetOpenShift:
		return fmt.Sprintf("%q must be openshift or okd", preset)
	case okd && arch != "" && arch != v1alpha1.DefaultArch:
		return "okd has bundles only for amd64, not for " + arch
	case okd && version != "" && (!okdVersion || strings.Contains(version, "+")):
		return "okd has no version " + version + ": write the whole OKD version, such as 4.22.0-okd-scos.10"
	case !okd && okdVersion:
		return "must be okd for the OKD version " + version
	}
	return ""
}

// Check returns a warning about the bundle's certificates, if any, and whether
// the bundle needs the Override. A zero build time is unknown.
func Check(version string, built, now time.Time) (warning string, expired bool) {
	built = built.UTC()
	end := built.AddDate(0, lifetimeMonths, 0)
	age := fmt.Sprintf("bundle %s was built on %s", version, built.Format(time.DateOnly))
	switch {
	case cannotRenew.MatchString(version):
		return "bundle " + version + " cannot renew its expired certificates (OCPBUGS-56551)", true
	case built.IsZero(), now.Before(built.AddDate(0, testedMonths, 0)):
		return "", false
	case now.Before(end):
		return fmt.Sprintf("%s, longer ago than the %d months that crc tests, and expires on %s", age, testedMonths, end.Format(time.DateOnly)), false
	}
	return age + " and has outlived its two-year certificates", true
}
