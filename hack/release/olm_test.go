package main

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/blang/semver/v4"
	"github.com/google/go-cmp/cmp"
	"github.com/operator-framework/api/pkg/manifests"
	olm "github.com/operator-framework/api/pkg/operators/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"
)

func newBundle(t *testing.T, version string) (release, *manifests.Bundle) {
	t.Helper()
	r := newRelease(t, version)
	must(t, r.writeOLM())
	bundle, err := manifests.GetBundleFromDir(filepath.Join(r.out, "olm/bundle"))
	must(t, err)
	return r, bundle
}

func byName(objects []*object) map[string]*object {
	named := map[string]*object{}
	for _, o := range objects {
		named[o.GetKind()+"/"+o.GetNamespace()+"/"+o.GetName()] = o
	}
	return named
}

func take[T any](t *testing.T, objects map[string]*object, name string) (typed T) {
	t.Helper()
	if objects[name] == nil {
		t.Fatalf("%s is missing", name)
	}
	must(t, convert(objects[name].Object, &typed))
	delete(objects, name)
	return typed
}

func TestOLMInstallsWhatReleaseYAMLDoes(t *testing.T) {
	r, bundle := newBundle(t, "v1.2.3")
	want := byName(r.objects(t, "release.yaml"))
	got := byName(append(r.objects(t, "olm/resources.yaml"), bundle.Objects...))
	strategy := take[olm.ClusterServiceVersion](t, got, "ClusterServiceVersion//guestcluster.v1.2.3").Spec.InstallStrategy.StrategySpec
	delete(got, "ConfigMap/guestcluster-system/guestcluster-resources-v1.2.3")
	container := &strategy.DeploymentSpecs[0].Spec.Template.Spec.Containers[0]
	container.EnvFrom = nil

	deployment := take[appsv1.Deployment](t, want, "Deployment/guestcluster-system/"+controller)
	deployment.Spec.Template.Spec.ImagePullSecrets = []corev1.LocalObjectReference{{Name: pullSecret}}
	binding := take[rbacv1.ClusterRoleBinding](t, want, "ClusterRoleBinding//"+controller)
	role := take[rbacv1.ClusterRole](t, want, "ClusterRole//"+binding.RoleRef.Name)
	// No Permissions: OLM would grant them in every namespace.
	wantStrategy := olm.StrategyDetailsDeployment{DeploymentSpecs: []olm.StrategyDeploymentSpec{{Name: deployment.Name, Label: deployment.Labels, Spec: deployment.Spec}}}
	for _, subject := range binding.Subjects {
		delete(want, subject.Kind+"/"+subject.Namespace+"/"+subject.Name)
		wantStrategy.ClusterPermissions = append(wantStrategy.ClusterPermissions, olm.StrategyDeploymentPermissions{ServiceAccountName: subject.Name, Rules: role.Rules})
	}
	if diff := cmp.Diff(wantStrategy, strategy) + cmp.Diff(want, got); diff != "" {
		t.Errorf("(-release.yaml +OLM):\n%s", diff)
	}
	for name, o := range got {
		if strings.HasSuffix(o.GetKind(), "RoleBinding") && take[rbacv1.RoleBinding](t, got, name).RoleRef == binding.RoleRef {
			t.Errorf("%s refers to a ClusterRole that OLM renames", name)
		}
	}
	if len(bundle.Objects) != len(bundle.V1CRDs)+1 {
		t.Error("the bundle holds more than CRDs and the ClusterServiceVersion")
	}
}

func TestControllerWaitsForTheResourcesOfItsVersion(t *testing.T) {
	applied := map[string]*object{}
	for _, version := range []string{"v1.2.3-rc.1", "v1.2.3"} {
		r, bundle := newBundle(t, version)
		required := bundle.CSV.Spec.InstallStrategy.StrategySpec.DeploymentSpecs[0].Spec.Template.Spec.Containers[0].EnvFrom[0].ConfigMapRef
		name := "ConfigMap/guestcluster-system/" + required.Name
		if applied[name] != nil || required.Optional != nil {
			t.Errorf("%s starts with the previous version's Tasks", version)
		}
		resources := r.objects(t, "olm/resources.yaml")
		if applied = byName(resources); applied[name] != resources[len(resources)-1] {
			t.Errorf("resources.yaml does not end with %s", name)
		}
	}
}

func TestValidatorsRefuseABrokenBundle(t *testing.T) {
	r, _ := newBundle(t, "v1.2.3")
	valid := r.text(t, csvFile)
	for from, to := range map[string]string{"kind: ClusterInstance": "kind: Missing", "Basic Install": "Missing"} {
		must(t, r.write(csvFile, bytes.ReplaceAll(valid, []byte(from), []byte(to))))
		if err := validateBundle(filepath.Join(r.out, "olm/bundle")); err == nil || !strings.Contains(err.Error(), "Missing") {
			t.Errorf("without %q: got %v", from, err)
		}
	}
}

// The conditions are those of operator-controller: docs/project/olmv1_limitations.md and internal/operator-controller/applier/provider.go.
func TestOLMV1CanInstallTheBundle(t *testing.T) {
	r, bundle := newBundle(t, "v1.2.3-rc.1")
	csv := bundle.CSV.Spec
	if !slices.Contains(csv.InstallModes, olm.InstallMode{Type: olm.InstallModeTypeAllNamespaces, Supported: true}) || len(bundle.Dependencies) > 0 ||
		len(csv.CustomResourceDefinitions.Required)+len(csv.APIServiceDefinitions.Required)+len(csv.APIServiceDefinitions.Owned)+len(csv.WebhookDefinitions) > 0 {
		t.Error("OLM v1 needs the install mode AllNamespaces, and no dependencies, API services or webhooks")
	}
	objects := byName(r.objects(t, "olm/extension.yaml"))
	extension := take[struct {
		Spec struct {
			Namespace      string `json:"namespace"`
			ServiceAccount struct {
				Name string `json:"name"`
			} `json:"serviceAccount"`
			Source struct {
				Catalog struct {
					PackageName string `json:"packageName"`
					Version     string `json:"version"`
				} `json:"catalog"`
			} `json:"source"`
		} `json:"spec"`
	}](t, objects, "ClusterExtension//guestcluster").Spec
	if catalog := extension.Source.Catalog; catalog.Version != "1.2.3-rc.1" || catalog.PackageName != bundleAnnotations["operators.operatorframework.io.bundle.package.v1"] ||
		objects["ServiceAccount/"+systemNamespace+"/"+extension.ServiceAccount.Name] == nil || extension.Namespace != systemNamespace {
		t.Errorf("the ClusterExtension does not install this bundle: %+v", extension)
	}
}

// OLM v0 ignores the skipRange of a ClusterServiceVersion in a file-based catalog.
func TestCatalogUpgradesEveryEarlierVersion(t *testing.T) {
	r, bundle := newBundle(t, "v1.2.3")
	var channel catalogChannel
	for document := range strings.SplitSeq(string(r.text(t, "olm/catalog.yaml")), "---\n") {
		if strings.Contains(document, "schema: olm.channel") {
			must(t, yaml.Unmarshal([]byte(document), &channel))
		}
	}
	if len(channel.Entries) != 1 || channel.Entries[0].Name != bundle.CSV.Name {
		t.Fatalf("the channel does not list the bundle: %+v", channel)
	}
	skips, err := semver.ParseRange(channel.Entries[0].SkipRange)
	must(t, err)
	for version, want := range map[string]bool{"0.1.0": true, "1.2.3-rc.1": true, "1.2.3": false, "1.3.0": false} {
		if skips(semver.MustParse(version)) != want {
			t.Errorf("an upgrade from %s: want %t", version, want)
		}
	}

	objects := byName(r.objects(t, "olm/subscription.yaml"))
	source := take[olm.CatalogSource](t, objects, "CatalogSource/guestcluster-system/guestcluster")
	want := &olm.SubscriptionSpec{CatalogSource: source.Name, CatalogSourceNamespace: source.Namespace,
		Package: channel.Package, Channel: channel.Name, InstallPlanApproval: olm.ApprovalManual}
	if diff := cmp.Diff(want, take[olm.Subscription](t, objects, "Subscription/guestcluster-system/guestcluster").Spec) +
		cmp.Diff([]string{pullSecret}, source.Spec.Secrets); diff != "" {
		t.Errorf("subscription.yaml (-want +got):\n%s", diff)
	}
}
