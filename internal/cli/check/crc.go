package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilversion "k8s.io/apimachinery/pkg/util/version"

	"opdev.io/guestcluster/internal/base/shellword"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var (
	kubeVirts       = schema.GroupVersionResource{Group: "kubevirt.io", Version: "v1", Resource: "kubevirts"}
	cdis            = schema.GroupVersionResource{Group: "cdi.kubevirt.io", Version: "v1beta1", Resource: "cdis"}
	storageProfiles = schema.GroupVersionResource{Group: "cdi.kubevirt.io", Version: "v1beta1", Resource: "storageprofiles"}
)

// kubeVirt is the configuration of KubeVirt.
type kubeVirt struct {
	Metadata metav1.ObjectMeta
	Spec     struct {
		Configuration struct {
			DeveloperConfiguration struct {
				FeatureGates       []string
				CPUAllocationRatio int
			}
		}
	}
	Status struct{ ObservedKubeVirtVersion string }
}

// cloning is a CDI or a StorageProfile.
type cloning struct {
	Spec   struct{ CloneStrategyOverride string }
	Status struct{ CloneStrategy string }
}

// crcMachines warns of settings with which crc clusters work, but are small, slow to create, or starved.
func (c *checker) crcMachines(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	virt, err := singleton[kubeVirt](ctx, c, kubeVirts)
	if preparesBundle(spec) { // CDI itself enlarges a disk that it imports
		if !apierrors.IsNotFound(err) {
			c.diskExpansion(virt, err)
		}
		c.cloneStrategy(ctx, spec)
	}
	ratio := cmp.Or(virt.Spec.Configuration.DeveloperConfiguration.CPUAllocationRatio, 10)
	c.recommend("CPU request", spec.Template.VMCPURequest != nil || ratio == 1, nil,
		fmt.Sprintf("a VM reserves only 1/%d of its cores, so guests on a full node can starve and time out; set template.vmCPURequest", ratio),
		fmt.Sprintf(`kubectl patch clusterpool POOL -n %s --type=merge -p '{"spec":{"template":{"vmCPURequest":"CORES"}}}'`, c.Namespace))
}

// singleton reads the one object of an operator's configuration, whatever its name and namespace.
func singleton[T kubeVirt | cloning](ctx context.Context, c *checker, resource schema.GroupVersionResource) (found T, err error) {
	if err := c.served(ctx, resource); err != nil {
		return found, err
	}
	list, err := kubeapi.List[T](ctx, c.client, resource, "", "")
	if err != nil || len(list.Items) == 0 {
		return found, cmp.Or[error](err, apierrors.NewNotFound(resource.GroupResource(), ""))
	}
	return list.Items[0], nil
}

// diskExpansion follows kubevirt/kubevirt pkg/virt-config/featuregate: the gate is alpha up to 1.8, and GA from 1.9.
func (c *checker) diskExpansion(virt kubeVirt, err error) {
	const gate = "ExpandDisks"
	gates := virt.Spec.Configuration.DeveloperConfiguration.FeatureGates
	version, versionErr := utilversion.ParseGeneric(virt.Status.ObservedKubeVirtVersion)
	expands := slices.Contains(gates, gate) || (versionErr == nil && version.AtLeast(utilversion.MajorMinor(1, 9)))
	patch := `--type=json -p '[{"op":"add","path":"/spec/configuration/developerConfiguration/featureGates/-","value":"` + gate + `"}]'`
	if len(gates) == 0 {
		patch = `--type=merge -p '{"spec":{"configuration":{"developerConfiguration":{"featureGates":["` + gate + `"]}}}}'`
	}
	c.recommend("Disk expansion", expands, err, "KubeVirt before 1.9 needs the feature gate "+gate+", or guests keep the bundle's disk size whatever rootVolumeSize is",
		fmt.Sprintf("kubectl patch kubevirt %s -n %s %s", shellword.Printable(virt.Metadata.Name), shellword.Printable(virt.Metadata.Namespace), patch))
}

// cloneStrategy follows computeStrategyForSourcePVC in CDI's pkg/controller/clone/planner.go. It does not advise
// changing the strategy: LVMS, for example, restores a snapshot only on the node of its source.
func (c *checker) cloneStrategy(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	const name, copies = "Clone strategy", ", so CDI copies the whole disk for each instance; "
	if c.served(ctx, storageProfiles) != nil {
		return
	}
	cdi, _ := singleton[cloning](ctx, c, cdis) // the profile is readable by all users, and rarely overridden
	if override := cdi.Spec.CloneStrategyOverride; override != "" {
		c.recommend(name, override != "copy", nil, "the cloneStrategyOverride of CDI is copy"+copies+"remove it, or allow for the time in provisioning.timeout", "")
		return
	}
	class, err := c.effectiveDiskClass(ctx, spec)
	if c.unknown(name, err) || class == "" {
		return
	}
	profile, err := kubeapi.Get[cloning](ctx, c.client, storageProfiles, "", class)
	switch strategy := profile.Status.CloneStrategy; {
	case c.unknown(name, err), strategy == "":
	case strategy == "copy":
		c.add(Warn, name, "StorageProfile "+class+" has the cloneStrategy copy"+copies+"choose a class that can clone, or allow for the time in provisioning.timeout",
			"kubectl get storageprofiles -o custom-columns=NAME:.metadata.name,STRATEGY:.status.cloneStrategy")
	default:
		c.add(Pass, name, strategy+" for StorageProfile "+class, "")
	}
}

// defaultDiskClass is the newest default class for virtualization, or else the newest default class.
func (c *checker) defaultDiskClass(ctx context.Context) (string, error) {
	classes, err := kubeapi.List[metav1.PartialObjectMetadata](ctx, c.client, storageClasses, "", "")
	slices.SortStableFunc(classes.Items, func(a, b metav1.PartialObjectMetadata) int {
		return b.CreationTimestamp.Compare(a.CreationTimestamp.Time)
	})
	for _, annotation := range []string{isVirtDefault, isDefault} {
		for _, class := range classes.Items {
			if class.Annotations[annotation] == "true" {
				return class.Name, nil
			}
		}
	}
	return "", err
}
