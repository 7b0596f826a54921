# The parts of the ClusterServiceVersion that do not follow from release.yaml.
apiVersion: operators.coreos.com/v1alpha1
kind: ClusterServiceVersion
metadata:
  labels:
    operatorframework.io/os.linux: supported
  annotations:
    capabilities: Basic Install
    categories: Developer Tools,Integration & Delivery
    description: Pools of disposable OpenShift and Kubernetes clusters for CI
    operatorframework.io/suggested-namespace: guestcluster-system
spec:
  displayName: Guestcluster
  description: |
    Guestcluster keeps pools of disposable clusters. A CI job leases one, and the cluster is deleted when the lease ends.

    Install it in namespace `guestcluster-system`, on a cluster with Tekton Pipelines or OpenShift Pipelines.

    **Apply `olm/resources.yaml` of the same release at installation and at every upgrade.** It holds the Tekton Tasks
    and other objects that a bundle cannot. The controller of a version starts only after that file is applied.

    OLM lets the role `edit` write all of these kinds. On Kubernetes 1.30 or newer, apply `admission-policy.yaml`
    of the release, so that only the controller can assign clusters and hosts, and the CRDs are not deleted by accident.

    Run `check-crds.sh` of the release before you install: other projects have CRDs of the same names.
    Run its `uninstall.sh --clusters-only` before you uninstall the operator.
  keywords: [ci, tekton, openshift, kubevirt, hypershift]
  maturity: alpha
  provider:
    name: Guestcluster
  install:
    strategy: deployment
  installModes:
  - {type: OwnNamespace, supported: false}
  - {type: SingleNamespace, supported: false}
  - {type: MultiNamespace, supported: false}
  - {type: AllNamespaces, supported: true}
  # Not required CRDs: OLM would search for a bundle that owns them, and Tekton is often installed without one.
  nativeAPIs:
  - {group: tekton.dev, version: v1, kind: PipelineRun}
