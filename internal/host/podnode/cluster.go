package podnode

import (
	"errors"
	"fmt"
	"net/netip"

	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Patches precede those of a template.
const Patches = `kind: ClusterConfiguration
# RSA keys take seconds to generate.
encryptionAlgorithm: ECDSA-P256
# Joins and CoreDNS wait for the controller manager, which would throttle its own start for about four seconds.
controllerManager: {extraArgs: [{name: kube-api-burst, value: "400"}]}
---
kind: KubeletConfiguration
# The image's units prepare this cgroup.
cgroupRoot: /kubelet
# The machine's cgroup version, swap and disk are not the node's to judge.
failCgroupV1: false
failSwapOn: false
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0%}
---
kind: KubeProxyConfiguration
# The size of the conntrack table is the machine's.
conntrack: {maxPerCore: 0}
`

// noFsync suits etcd, whose data does not outlive the pod. etcd exits if it also gets the flag.
const noFsync = `{kind: ClusterConfiguration, etcd: {local: {extraEnvs: [{name: ETCD_UNSAFE_NO_FSYNC, value: "true"}]}}}`

// EnforcementNote describes a risk of networkPolicies: Enforce. OpenShift drops forwarded packets by default, and
// br_netfilter subjects the machine's bridges to that rule. It is not among the Warnings, which apply everywhere.
const EnforcementNote = "networkPolicies: Enforce loads br_netfilter on the machines, which on OpenShift can cut off " +
	"other VMs and pods that use a Linux bridge; avoid such machines with template.vmNodeSelector, or set " +
	"template.pod.networkPolicies to Ignore (docs/pools/pod.md#enforce-networkpolicies)"

// Validate returns the reason why no cluster can be built from a job, or nil. It starts with the name of a field of template.pod.
func Validate(job *podjob.Job) error {
	if _, err := Cluster(job, ""); err != nil {
		return err
	}
	if request := job.Template.CPURequest; request != nil && request.CmpInt64(int64(job.Cores)) > 0 {
		return fmt.Errorf("cpuRequest %s exceeds template.cores, which is %d; lower it, or raise template.cores", request, job.Cores)
	}
	if limit := job.Template.DiskLimit; limit != nil && limit.CmpInt64(minDisk) < 0 {
		return fmt.Errorf("diskLimit %s is too small for a node's own images; write at least 1Gi", limit)
	}
	hosts, err := hostsoftware.RegistryHosts(job.Mirrors)
	if err != nil { // RegistryHosts reports it, under its own field
		hosts = map[string]string{}
	}
	if err := addRegistryHosts(hosts, job); err != nil {
		return err
	}
	if err := checkFiles(job, hosts); err != nil {
		return err
	}
	_, err = Record(job)
	return err
}

// Cluster returns the kubeadm cluster of a job. The version is the image's, or empty while that is unknown.
func Cluster(job *podjob.Job, version string) (*kubeadm.Cluster, error) {
	t := &job.Template
	equivalent := v1alpha1.HostTemplate{
		Workers: &v1alpha1.HostGroup{Replicas: &t.Workers},
		PodCIDR: t.PodCIDR, ServiceCIDR: t.ServiceCIDR, KubeadmPatches: t.KubeadmPatches,
		// Pods need not be neighbours, and their network may drop packets with other addresses.
		CNI: v1alpha1.HostCNIVXLAN,
	}
	if t.CNI == v1alpha1.PodCNINone {
		equivalent.CNI = v1alpha1.HostCNINone
	}
	c, err := kubeadm.New(&equivalent)
	if err != nil {
		return nil, err
	}
	if !c.Bridge && t.NetworkPolicies == v1alpha1.NetworkPoliciesEnforce {
		return nil, errors.New("networkPolicies is Enforce, which needs the built-in pod network, and cni is None; remove networkPolicies, and install a pod network that enforces them")
	}
	if !c.Bridge && t.ManifestsRef == nil {
		return nil, errors.New("cni is None and there is no manifestsRef, so no node can become Ready; install a pod network through manifestsRef")
	}
	if version != "" && !kubeadm.Supports(version) {
		return nil, fmt.Errorf("image %s has Kubernetes %.40q, which is not supported; use an image of %s or later", t.Image, version, kubeadm.OldestVersion)
	}
	c.Version, c.HostPathProvisioner = version, true
	// The preflight checks judge the machine and pull images.
	c.SkipInit, c.SkipJoin = []string{"preflight"}, []string{"preflight"}
	if err := c.Underlay(Patches); err != nil {
		return nil, err
	}
	if err := setNodes(c, t); err != nil {
		return nil, err
	}
	if c.LeavesEtcdFlag("unsafe-no-fsync") {
		return c, c.Underlay(noFsync)
	}
	return c, nil
}

// Outside is an address of the management cluster that nodes must reach.
type Outside struct {
	// What names the address's owner.
	What    string
	Address netip.Addr
}

// CheckRanges returns an error if a range of the cluster would hide one of the addresses.
func CheckRanges(c *kubeadm.Cluster, addresses []Outside) error {
	const problem = "template.pod.%s %s overlaps the management cluster's network: it contains %s, the address of %s; set another %[1]s"
	for _, o := range addresses {
		switch {
		case c.PodCIDR.Contains(o.Address):
			return fmt.Errorf(problem, "podCIDR", c.PodCIDR, o.Address, o.What)
		case c.ServiceCIDR.Contains(o.Address):
			return fmt.Errorf(problem, "serviceCIDR", c.ServiceCIDR, o.Address, o.What)
		}
	}
	return nil
}
