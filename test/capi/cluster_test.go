//go:build e2e

package capi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/capi"
	"opdev.io/guestcluster/test/rigtest"
)

func (w world) create() {
	ctx := w.Context()
	controller := func(verb string, args ...string) string {
		return w.exec(append([]string{"kubectl", verb, "pods", "-n", guestcluster.SystemNamespace, "-l", "app.kubernetes.io/name=guestcluster-controller"}, args...)...)
	}
	const containerID = "--output=jsonpath={.items[*].status.containerStatuses[*].containerID}"
	noError(w, w.c.Stop(ctx))
	noError(w, capi.Uninstall(ctx, w.c.Rig))
	// clusterctl adds this toleration, which would replace the pod that has started without Cluster API.
	const tolerant = `{"spec":{"template":{"spec":{"tolerations":` +
		`[{"key":"node-role.kubernetes.io/control-plane","effect":"NoSchedule"}]}}}}`
	const deployment = "deployment/guestcluster-controller"
	w.exec("kubectl", "patch", deployment, "-n", guestcluster.SystemNamespace, "-p", tolerant)
	w.exec("kubectl", "rollout", "status", deployment, "-n", guestcluster.SystemNamespace, "--timeout=5m")
	controller("delete")
	noError(w, w.c.StartHosts(ctx))
	before := controller("get", containerID)

	noError(w, capi.Install(ctx, w.c.Rig))
	noError(w, w.c.Create(ctx))
	noError(w, w.c.Connect(ctx))
	machines := w.ready(2)
	if after := controller("get", containerID); after != before || after == "" {
		w.Errorf("the controller's container was %q and is %q", before, after)
	}
	if host := w.testHost(machines[0]); host != w.c.Pool.Machines[0] {
		w.Errorf("the control plane is on %s, which its selector does not match", host.Name())
	}
	noError(w, w.c.Create(ctx)) // applying it again must keep the assigned endpoint
	description, err := w.c.Describe(ctx)
	noError(w, err)
	in := " " + w.c.Pool.Namespace + "/"
	w.contains(description, "SSHCluster"+in+capi.Name, "SSHMachine"+in+machines[0].Name, "SSHMachine"+in+machines[1].Name)
	answer, err := w.c.Pool.RunWorkload(ctx, w.c.Kubeconfig)
	noError(w, err)
	w.contains(answer, machines[0].Status.NodeRef.Name, machines[1].Status.NodeRef.Name)
	// Its pods ignore SIGTERM, and would delay each drain.
	_, err = w.c.Pool.Kubectl(ctx, w.c.Kubeconfig, "", "delete", "namespace/example-workload", "--wait=false")
	noError(w, err)
}

func (w world) deleteDuringBootstrap() {
	const traces = `cat /srv/written; id -nu tenant; grep -hxz 3600 /proc/[0-9]*/cmdline; true`
	w.kubectl("apply", "--filename=test/capi/testdata/slow-machine.yaml")
	noError(w, rigtest.Wait(w.Context(), "the last command", capi.Timeout, func(ctx context.Context) (bool, string, error) {
		found, err := w.c.Pool.Lines(ctx, "sleep 0.5; "+traces)
		machines, _ := w.c.Machines(ctx)
		return len(found) >= 3, fmt.Sprint(found, machines), err
	}))
	w.kubectl("delete", "machine/slow", timeout)
	if found, err := w.c.Pool.Lines(w.Context(), traces); err != nil || len(found) > 0 {
		w.Errorf("the Machine is deleted and left %q, %v", found, err)
	}
	w.waitHost(v1alpha1.HostAvailable)
	w.ready(2)
}

func (w world) cutPower() {
	const healthCheck = "--filename=test/capi/testdata/healthcheck.yaml"
	worker := w.ready(2)[1]
	host := w.testHost(worker)
	w.kubectl("apply", healthCheck)
	noError(w, host.Cut(w.Context()))
	w.ready(2, worker.Name)
	w.kubectl("delete", healthCheck)
	quarantined := w.waitHost(v1alpha1.HostQuarantined)
	if address := quarantined.Status.NodeInfo.InternalIP; address != host.IPv4() {
		w.Fatalf("%s is Quarantined, want %s", address, host.IPv4())
	}

	noError(w, host.Up(w.Context()))
	w.kubectl("wait", "chost/"+quarantined.Name, "--for=jsonpath={.status.phase}=Available", timeout)
}

const listMembers = `cd /etc/kubernetes/pki/etcd && curl -sS --cacert ca.crt --cert ./healthcheck-client.crt \
	--key healthcheck-client.key --data {} https://127.0.0.1:2379/v3/cluster/member/list`

// failSecondControlPlane lets a rollout's machine fail after its etcd member has joined, and deletes it as its message advises.
func (w world) failSecondControlPlane(change, undo string) {
	const controlPlane = "kubeadmcontrolplane/" + capi.Name + "-control-plane"
	first, err := w.c.WaitReady(w.Context(), 2)
	noError(w, err)
	w.patch("sshmachinetemplate/"+capi.Name+"-control-plane", `{"template":{"spec":{"hostSelector":null}}}`)
	w.patch(controlPlane, `{"kubeadmConfigSpec":`+change+`}`)
	var failed capi.Machine
	noError(w, rigtest.Wait(w.Context(), "a failed bootstrap", capi.Timeout, func(ctx context.Context) (bool, string, error) {
		all, err := w.c.Machines(ctx)
		for _, failed = range all {
			if failed.Infrastructure().Reason == string(v1alpha1.ReasonRunFailed) {
				return true, "", nil
			}
		}
		return false, fmt.Sprint(all), err
	}))
	members := w.on(w.testHost(first[0]), listMembers)
	if strings.Count(members, "peerURLs") != 2 || strings.Contains(members, "isLearner") {
		w.Fatalf("the bootstrap failed before etcd had two voters: %s\n%s", failed, members)
	}
	w.patch(controlPlane, `{"kubeadmConfigSpec":`+undo+`}`)
	w.kubectl("delete", "machine/"+failed.Name, timeout)
	_, err = w.c.Pool.Kubectl(w.Context(), w.c.Kubeconfig, "", "create", "configmap", failed.Name)
	noError(w, err)
	w.kubectl("wait", controlPlane, "--for=condition=EtcdClusterHealthy", timeout)
	w.kubectl("wait", "machine/"+first[0].Name, "--for=condition=Ready", timeout)
}

func (w world) failWithANode() {
	w.failSecondControlPlane(`{"postKubeadmCommands":["rm /run/cluster-api/bootstrap-success.complete"]}`, `{"postKubeadmCommands":null}`)
}

// failWithoutANode gives the kubelet a flag that keeps it from registering. It still runs etcd.
// The command starts the rollout, because the first control plane does not use the configuration for joining.
func (w world) failWithoutANode() {
	const kubelet = `{"postKubeadmCommands":%s,"joinConfiguration":{"timeouts":%s,"nodeRegistration":{"kubeletExtraArgs":%s}}}`
	change := fmt.Sprintf(kubelet, `["true"]`, `{"kubernetesAPICallSeconds":30}`, `[{"name":"register-node","value":"false"}]`)
	w.failSecondControlPlane(change, fmt.Sprintf(kubelet, "null", "null", "null"))
}

// replaceControlPlane uses the host of the power cut, whose stale Node must not stop the join.
func (w world) replaceControlPlane() {
	machines, err := w.c.WaitReady(w.Context(), 2)
	noError(w, err)
	_, err = w.c.Pool.Kubectl(w.Context(), w.c.Kubeconfig, "", "create", "configmap", "before-the-rollout")
	noError(w, err)
	w.patch("sshmachinetemplate/"+capi.Name+"-control-plane", `{"template":{"spec":{"hostSelector":null}}}`)
	w.patch("kubeadmcontrolplane/"+capi.Name+"-control-plane", `{"rollout":{"after":"`+time.Now().UTC().Format(time.RFC3339)+`"}}`)
	w.ready(2, machines[0].Name)
	_, err = w.c.Pool.Kubectl(w.Context(), w.c.Kubeconfig, "", "get", "configmap", "before-the-rollout")
	noError(w, err)
	if got, want := w.waitHost(v1alpha1.HostAvailable).Status.NodeInfo.InternalIP, w.testHost(machines[0]).IPv4(); got != want {
		w.Errorf("%s is Available, want %s", got, want)
	}
}

// replaceMovedEtcd checks that a reset deletes etcd's data from a custom dataDir. One rollout sets dataDir, and a second
// releases that host. The host has joined the cluster, so its bootstrap data does not name the directory.
func (w world) replaceMovedEtcd() {
	const controlPlane = "kubeadmcontrolplane/" + capi.Name + "-control-plane"
	const findSecret = "grep -rlF secret-of-the-team /srv /var/lib/etcd /etc/kubernetes 2>/dev/null || true"
	first := w.ready(2)[0]
	w.patch(controlPlane, `{"machineTemplate":{"spec":{"infrastructureRef":{"name":"`+capi.Name+`-workers"}}},
		"kubeadmConfigSpec":{"clusterConfiguration":{"etcd":{"local":{"dataDir":"/srv/disk/etcd"}}}}}`)
	joined := w.ready(2, first.Name)[0]
	host := w.testHost(joined)
	_, err := w.c.Pool.Kubectl(w.Context(), w.c.Kubeconfig, "", "create", "secret", "generic", "team", "--from-literal=a=secret-of-the-team")
	noError(w, err)
	w.contains(w.on(host, "echo owner >/srv/disk/etcd/notes; "+findSecret), "/srv/disk/etcd/member/")

	w.patch(controlPlane, `{"kubeadmConfigSpec":{"postKubeadmCommands":["true"]}}`)
	w.ready(2, joined.Name)
	if got := w.waitHost(v1alpha1.HostAvailable).Status.NodeInfo.InternalIP; got != host.IPv4() {
		w.Errorf("%s is Available, want %s", got, host.IPv4())
	}
	if left := w.on(host, findSecret+"; ls /srv/disk/etcd"); strings.TrimSpace(left) != "notes" {
		w.Errorf("got %q, want only the owner's notes", left)
	}
}

// deleteOnlyControlPlane deletes the only control-plane Machine, and checks that its host keeps running the cluster.
// The Machine stays terminating until the Cluster is deleted.
func (w world) deleteOnlyControlPlane() {
	const reason = `--for=jsonpath={.status.conditions[?(@.type=="Ready")].reason}=`
	machine := w.ready(2)[0]
	w.kubectl("delete", "machine/"+machine.Name, "--wait=false")
	w.kubectl("wait", "sshmachine/"+machine.Name, reason+string(infrav1.ReasonLastControlPlane), timeout)
	time.Sleep(quietPeriod)
	host := w.kubectl("get", "sshmachine/"+machine.Name, "--output=jsonpath={.status.hostRef.name}")
	w.contains(w.kubectl("get", "chost/"+host, "--output=jsonpath={.status.phase}"), string(v1alpha1.HostInUse))
	_, err := w.c.Pool.Kubectl(w.Context(), w.c.Kubeconfig, "", "create", "configmap", "after-the-deletion")
	noError(w, err)
}

func (w world) deleteCluster() {
	noError(w, w.c.Delete(w.Context()))
	if left, err := w.c.Pool.Installed(w.Context()); err != nil || len(left) > 0 {
		w.Errorf("the Cluster is deleted and left %q, %v", left, err)
	}
	noError(w, w.c.Pool.WaitClean(w.Context()))
	noError(w, rigtest.Wait(w.Context(), "garbage collection", capi.Timeout, func(context.Context) (bool, string, error) {
		all := w.kubectl("get", "--output=name", "cluster-api,routes,services,endpointslices,secrets,serviceaccounts,roles,rolebindings,pipelineruns")
		left := slices.DeleteFunc(strings.Fields(all), func(name string) bool { return !strings.Contains(name, capi.Name) })
		return len(left) == 0, fmt.Sprint(left), nil
	}))
}

func (w world) nodePort() {
	// The rig's node is also the hosts' switch, so it must return a control plane's packets by the port that they came from.
	for _, host := range w.c.Pool.Machines {
		w.exec("ip", "link", "set", host.Name(), "type", "bridge_slave", "hairpin", "on")
	}
	w.c.Exposure = v1alpha1.ExposureNodePort
	defer func() { w.c.Exposure = "" }()
	noError(w, w.c.Create(w.Context(), "WORKER_MACHINE_COUNT=0"))
	noError(w, w.c.Connect(w.Context()))
	w.ready(1)
	w.refuseToSave()
	service := strings.TrimSpace(w.kubectl("get", "services", "--selector=cluster.x-k8s.io/cluster-name="+capi.Name, "--output=name"))
	port := func() string { return w.kubectl("get", service, "--output=jsonpath=:{.spec.ports[0].nodePort}") }
	w.contains(string(w.c.Kubeconfig), port())
	w.kubectl("delete", service)
	w.kubectl("wait", service, "--for=create", timeout)
	noError(w, rigtest.Wait(w.Context(), "the API behind the new Service", capi.Timeout, func(ctx context.Context) (bool, string, error) {
		_, err := w.c.Pool.Kubectl(ctx, w.c.Kubeconfig, "", "get", "nodes")
		return err == nil, fmt.Sprint(port(), err), nil
	}))
	w.deleteCluster()
}

func (w world) clusterClass() {
	w.kubectl("apply", "--filename=test/capi/testdata/class.yaml")
	machine := w.waitReason(infrav1.ReasonUnsupportedBootstrapData)
	w.contains(machine.Infrastructure().Message, "ntp")
	if machine.Spec.FailureDomain != "a" {
		w.Errorf("got failure domain %q, want a", machine.Spec.FailureDomain)
	}
	w.kubectl("wait", "cluster/"+capi.Name, "--for=condition=TopologyReconciled", timeout)
	noError(w, w.c.Pool.WaitClean(w.Context()))
	noError(w, w.c.Delete(w.Context()))
	w.kubectl("delete", "clusterclass/class")
}
