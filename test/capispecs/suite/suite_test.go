// Package suite runs Cluster API's own e2e specs, unedited, against the installed provider. It is a module
// of its own because the specs need other versions of the Kubernetes libraries than Guestcluster.
//
// The test in the parent folder prepares the hosts and the flavors, and runs this program in the rig's network.
package suite

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/cluster-api/test/e2e"
	"sigs.k8s.io/cluster-api/test/framework"
	"sigs.k8s.io/cluster-api/test/framework/clusterctl"
	ctrl "sigs.k8s.io/controller-runtime"
)

var (
	inputs    = flag.String("inputs", "", "the folder with clusterctl.yaml, inventory.yaml and podnetwork.yaml")
	artifacts = flag.String("artifacts", "", "the folder to which the specs dump the clusters' objects")

	ctx        = context.Background()
	management framework.ClusterProxy
	config     = &clusterctl.E2EConfig{Variables: map[string]string{}, Intervals: map[string][]string{}}
	waiters    = clusterctl.ControlPlaneWaiters{WaitForControlPlaneInitialized: installPodNetwork}
)

func TestSpecs(t *testing.T) {
	for _, name := range []string{e2e.KubernetesVersion, e2e.KubernetesVersionUpgradeFrom, e2e.KubernetesVersionUpgradeTo} {
		config.Variables[name] = os.Getenv(name)
	}
	for _, wait := range []string{
		"cluster", "control-plane", "worker-nodes", "machine-pool-nodes", "machine-remediation", "nodes-ready",
		"delete-cluster",
	} {
		config.Intervals["default/wait-"+wait] = []string{"15m", "3s"}
	}
	config.Intervals["default/wait-machine-upgrade"] = []string{"30m", "3s"}
	ctrl.SetLogger(GinkgoLogr)
	RegisterFailHandler(Fail)
	RunSpecs(t, "Cluster API")
}

var _ = BeforeSuite(func() {
	scheme := runtime.NewScheme()
	framework.TryAddDefaultSchemes(scheme)
	management = framework.NewClusterProxy("management", os.Getenv("KUBECONFIG"), scheme)
})

func clusterctlConfig() string { return filepath.Join(*inputs, "clusterctl.yaml") }

func readInput(name string) []byte {
	data, err := os.ReadFile(filepath.Join(*inputs, name))
	Expect(err).NotTo(HaveOccurred())
	return data
}

// createInventory enables a spec's namespace for Guestcluster, and gives it the credentials and the hosts.
func createInventory(_ framework.ClusterProxy, namespace string) {
	apply := exec.CommandContext(ctx, "kubectl", "apply", "--server-side", "--filename=-")
	apply.Stdin = strings.NewReader(strings.ReplaceAll(string(readInput("inventory.yaml")), "SPEC_NAMESPACE", namespace))
	out, err := apply.CombinedOutput()
	Expect(err).NotTo(HaveOccurred(), string(out))
}

func installPodNetwork(ctx context.Context, input clusterctl.ApplyCustomClusterTemplateAndWaitInput,
	result *clusterctl.ApplyCustomClusterTemplateAndWaitResult) {
	result.ControlPlane = framework.DiscoveryAndWaitForControlPlaneInitialized(ctx,
		framework.DiscoveryAndWaitForControlPlaneInitializedInput{Lister: management.GetClient(), Cluster: result.Cluster},
		input.WaitForControlPlaneIntervals...)
	workload := management.GetWorkloadCluster(ctx, input.Namespace, input.ClusterName)
	apply := func() error { return workload.CreateOrUpdate(ctx, readInput("podnetwork.yaml")) }
	Eventually(apply, "2m", "3s").Should(Succeed())
}

var _ = Describe("QuickStart", func() {
	e2e.QuickStartSpec(ctx, func() e2e.QuickStartSpecInput {
		return e2e.QuickStartSpecInput{
			E2EConfig: config, ClusterctlConfigPath: clusterctlConfig(), BootstrapClusterProxy: management,
			ArtifactFolder: *artifacts, PostNamespaceCreated: createInventory, ControlPlaneWaiters: waiters,
		}
	})
})

var _ = Describe("MachineDeploymentScale", func() {
	e2e.MachineDeploymentScaleSpec(ctx, func() e2e.MachineDeploymentScaleSpecInput {
		return e2e.MachineDeploymentScaleSpecInput{
			E2EConfig: config, ClusterctlConfigPath: clusterctlConfig(), BootstrapClusterProxy: management,
			ArtifactFolder: *artifacts, PostNamespaceCreated: createInventory, ControlPlaneWaiters: waiters,
		}
	})
})

var _ = Describe("MachineDeploymentRemediation", func() {
	e2e.MachineDeploymentRemediationSpec(ctx, func() e2e.MachineDeploymentRemediationSpecInput {
		return e2e.MachineDeploymentRemediationSpecInput{
			E2EConfig: config, ClusterctlConfigPath: clusterctlConfig(), BootstrapClusterProxy: management,
			ArtifactFolder: *artifacts, PostNamespaceCreated: createInventory, ControlPlaneWaiters: waiters,
			Flavor: new(clusterctl.DefaultFlavor),
		}
	})
})

var _ = Describe("KCPAndMachineDeploymentRollout", func() {
	e2e.KCPAndMachineDeploymentRolloutSpec(ctx, func() e2e.KCPAndMachineDeploymentRolloutSpecInput {
		return e2e.KCPAndMachineDeploymentRolloutSpecInput{
			E2EConfig: config, ClusterctlConfigPath: clusterctlConfig(), BootstrapClusterProxy: management,
			ArtifactFolder: *artifacts, PostNamespaceCreated: createInventory, ControlPlaneWaiters: waiters,
		}
	})
})

var _ = Describe("ClusterDeletion", func() {
	e2e.ClusterDeletionSpec(ctx, func() e2e.ClusterDeletionSpecInput {
		return e2e.ClusterDeletionSpecInput{
			E2EConfig: config, ClusterctlConfigPath: clusterctlConfig(), BootstrapClusterProxy: management,
			ArtifactFolder: *artifacts, PostNamespaceCreated: createInventory, ControlPlaneWaiters: waiters,
			ClusterDeletionPhases: []e2e.ClusterDeletionPhase{
				deletionPhase("Machine", "MachineDeployment", "MachineSet"),
				deletionPhase("Machine", "KubeadmControlPlane"),
				deletionPhase("SSHCluster", "SSHCluster"),
			},
		}
	})
})

// deletionPhase has the objects of some kinds and their Machines. The spec holds the phase up with
// a finalizer on the objects of the blocking kind.
func deletionPhase(blocking string, kinds ...string) e2e.ClusterDeletionPhase {
	inPhase := func(owner metav1.OwnerReference) bool { return slices.Contains(kinds, owner.Kind) }
	return e2e.ClusterDeletionPhase{
		ObjectFilter: func(object corev1.ObjectReference, owners []metav1.OwnerReference) bool {
			if object.Kind == "Machine" {
				return slices.ContainsFunc(owners, inPhase)
			}
			return slices.Contains(kinds, object.Kind)
		},
		BlockingObjectFilter: func(object corev1.ObjectReference, _ []metav1.OwnerReference) bool {
			return object.Kind == blocking
		},
	}
}

var _ = Describe("ClusterUpgrade", func() {
	var writes *writer
	e2e.ClusterUpgradeConformanceSpec(ctx, func() e2e.ClusterUpgradeConformanceSpecInput {
		return e2e.ClusterUpgradeConformanceSpecInput{
			E2EConfig: config, ClusterctlConfigPath: clusterctlConfig(), BootstrapClusterProxy: management,
			ArtifactFolder: *artifacts, PostNamespaceCreated: createInventory, ControlPlaneWaiters: waiters,
			Flavor: new(clusterctl.DefaultFlavor), SkipConformanceTests: true,
			ControlPlaneMachineCount: new(int64(3)), WorkerMachineCount: new(int64(1)),
			PreWaitForControlPlaneToBeUpgraded: func(_ framework.ClusterProxy, namespace, name string) {
				writes = startWriter(management.GetWorkloadCluster(ctx, namespace, name).GetClientSet())
			},
		}
	})
	// This runs before the spec deletes its cluster.
	JustAfterEach(func() {
		Expect(writes).NotTo(BeNil(), "the upgrade did not start")
		writes.stopAndVerify()
	})
})
