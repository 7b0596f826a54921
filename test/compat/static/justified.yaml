# Reported changes that break no user of the newest release, by check. Each entry
# has the change as the test prints it, and the reason why it is compatible.
plugin:
  - change: "run: --no-in-cluster-config: default changed from none to true"
    reason: >-
      With the old default, a command in a pod could act on the runner's own cluster instead of the leased one.
      The flag still works, and the upgrade notes name `=false` for a job that needs the runner's cluster.
steps:
  - change: "acquire: --console-url-path: newly required"
    reason: &in-the-task The released Task acquire-cluster passes this flag, with a path. Users run the Task, not the step.
  - change: "acquire: --console-url-path: type changed from value to string"
    reason: *in-the-task
  - change: "acquire: --pool-path: newly required"
    reason: *in-the-task
  - change: "acquire: --pool-path: type changed from value to string"
    reason: *in-the-task
go:
  - change: "opdev.io/guestcluster/pkg/client/clientset/versioned: Interface.Discovery: changed from func() k8s.io/client-go/discovery.DiscoveryInterface to func() k8s.io/client-go/discovery.DiscoveryInterfaces"
    reason: &wider-result >-
      The generators of Kubernetes 1.37 return an interface that has every method of the old one, so callers still compile.
      The upgrade notes have a step for a program that implements these interfaces.
  - change: "opdev.io/guestcluster/pkg/client/clientset/versioned: (*Clientset).Discovery: changed from func() k8s.io/client-go/discovery.DiscoveryInterface to func() k8s.io/client-go/discovery.DiscoveryInterfaces"
    reason: *wider-result
  - change: "opdev.io/guestcluster/pkg/client/clientset/versioned/fake: (*Clientset).Discovery: changed from func() k8s.io/client-go/discovery.DiscoveryInterface to func() k8s.io/client-go/discovery.DiscoveryInterfaces"
    reason: *wider-result
  - change: "opdev.io/guestcluster/pkg/client/informers/externalversions/guestcluster/v1alpha1: Interface.CRCBundles: changed from func() CRCBundleInformer to func() TypedCRCBundleInformer"
    reason: *wider-result
  - change: "opdev.io/guestcluster/pkg/client/informers/externalversions/guestcluster/v1alpha1: Interface.ClusterInstances: changed from func() ClusterInstanceInformer to func() TypedClusterInstanceInformer"
    reason: *wider-result
  - change: "opdev.io/guestcluster/pkg/client/informers/externalversions/guestcluster/v1alpha1: Interface.ClusterLeases: changed from func() ClusterLeaseInformer to func() TypedClusterLeaseInformer"
    reason: *wider-result
  - change: "opdev.io/guestcluster/pkg/client/informers/externalversions/guestcluster/v1alpha1: Interface.ClusterPools: changed from func() ClusterPoolInformer to func() TypedClusterPoolInformer"
    reason: *wider-result
