package podnode

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/podrecord"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// jobOf takes the fields of template.pod in YAML's flow style.
func jobOf(t *testing.T, fields string) *podjob.Job {
	t.Helper()
	var template v1alpha1.PodTemplate
	if err := yaml.UnmarshalStrict([]byte("{"+fields+"}"), &template); err != nil {
		t.Fatal(err)
	}
	return newJob(template)
}

// configurations returns what kubeadm gets on each node, on one line.
func configurations(t *testing.T, job *podjob.Job) (texts []string) {
	t.Helper()
	c, err := Cluster(job, "v1.36.4")
	if err != nil {
		t.Fatal(err)
	}
	for node, name := range names(&job.Template) {
		text, err := c.JoinConfig(name)
		if node == 0 {
			text, err = c.InitConfig(kubeadm.Init{Node: kubeadm.Node{Name: name, Address: netip.MustParsePrefix("10.244.0.5/32")}, APIHost: "z", Schedulable: !c.TaintControlPlane})
		}
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, strings.Join(strings.Fields(string(text)), " "))
	}
	return texts
}

func TestSettingsReachKubeadm(t *testing.T) {
	const (
		fsync    = "ETCD_UNSAFE_NO_FSYNC"
		etcdFlag = `"{kind: ClusterConfiguration, etcd: {local: {extraArgs: {unsafe-no-fsync: true}}}}"`
		taint    = "{key: a, effect: PreferNoSchedule}"
		rendered = "- effect: PreferNoSchedule key: a"
	)
	for name, tt := range map[string]struct {
		fields     string
		node       int
		has, lacks string
	}{
		"a flag of etcd replaces the variable": {"kubeadmPatches: " + etcdFlag, 0, "name: unsafe-no-fsync", fsync},
		"so does one for the node":             {"nodes: [{name: control-plane, kubeadmPatches: " + etcdFlag + "}]", 0, "name: unsafe-no-fsync", fsync},
		"another flag of etcd does not":        {`kubeadmPatches: "{kind: ClusterConfiguration, etcd: {local: {extraArgs: {log-level: warn}}}}"`, 0, fsync, "external"},
		"an external etcd has no local one":    {`kubeadmPatches: "{kind: ClusterConfiguration, etcd: {external: {endpoints: [e]}}}"`, 0, "external", "local:"},
		"a taint joins the control plane's": {"workers: 1, taintControlPlane: true, nodes: [{name: control-plane, taints: [" + taint + "]}]", 0,
			"taints: - effect: NoSchedule key: node-role.kubernetes.io/control-plane " + rendered, "[]"},
		"a taint does not add that one":     {"nodes: [{name: control-plane, taints: [" + taint + "]}]", 0, rendered, "node-role"},
		"a patch removes it, as in kind":    {`workers: 1, taintControlPlane: true, kubeadmPatches: "{kind: InitConfiguration, nodeRegistration: {taints: []}}"`, 0, "taints: []", "node-role"},
		"a taint replaces one with its key": {`workers: 1, kubeadmPatches: "{kind: JoinConfiguration, nodeRegistration: {taints: [{key: a, value: old, effect: PreferNoSchedule}, {key: b, effect: NoExecute}]}}", nodes: [{name: worker-1, taints: [` + taint + "]}]", 1, "key: b " + rendered, "old"},
		"a patch changes single gates": {`featureGates: {A: true, B: true}, kubeadmPatches: "{kind: ClusterConfiguration, scheduler: {extraArgs: {feature-gates: B=false}}}"`, 0,
			"value: A=true,B=true,B=false", "value: B=false"},
		"a node's certSANs are added": {`kubeadmPatches: "{kind: ClusterConfiguration, apiServer: {certSANs: [a]}}", nodes: [{name: control-plane, kubeadmPatches: "{kind: ClusterConfiguration, apiServer: {certSANs: [b]}}"}]`, 0,
			"certSANs: - a - b", "null"},
	} {
		if got := configurations(t, jobOf(t, tt.fields))[tt.node]; !strings.Contains(got, tt.has) || strings.Contains(got, tt.lacks) {
			t.Errorf("%s: want %q and no %q in\n%s", name, tt.has, tt.lacks, got)
		}
	}
	got := configurations(t, jobOf(t, "featureGates: {B: false, A: true}"))[0]
	if strings.Count(got, "name: feature-gates value: A=true,B=false") != 3 || strings.Count(got, "featureGates: A: true B: false") != 2 {
		t.Errorf("not all five components have the gates:\n%s", got)
	}
}

func TestEachWorkerGetsOnlyItsOwnPatches(t *testing.T) {
	patch := func(flag, value string) string {
		return fmt.Sprintf("{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: [{name: %s, value: %s}]}}\n---\n", flag, value)
	}
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		template := v1alpha1.PodTemplate{Workers: 4, Nodes: &[]v1alpha1.PodNode{}, KubeadmPatches: strings.Repeat(patch("v", "shared"), 1+random.IntN(4))}
		listed := random.Perm(4)[:random.IntN(5)]
		for _, n := range listed {
			name := Name(n + 1)
			*template.Nodes = append(*template.Nodes, v1alpha1.PodNode{Name: name, KubeadmPatches: strings.Repeat(patch("node-labels", "zone="+name), 1+random.IntN(2))})
		}
		for n, got := range configurations(t, newJob(template))[1:] {
			want := 0
			if slices.Contains(listed, n) {
				want = 1
			}
			if !strings.Contains(got, "shared") || strings.Count(got, "zone=") != want || strings.Count(got, "zone="+Name(n+1)) != want {
				t.Errorf("seed %d: %s gets %s", seed, Name(n+1), got)
			}
		}
	}
}

func TestInvalidSettingsAreNamed(t *testing.T) {
	const from = "configMapRef: {name: c}"
	file := func(path string) string { return "{path: " + path + ", key: k, " + from + "}" }
	toml := func(text string) string { return fmt.Sprintf("containerdPatches: ['', %q]", text) }
	for fields, want := range map[string]string{
		"workers: 1, nodes: [{name: worker-2}]":                                                              "nodes[worker-2] does not exist",
		"nodes: [{name: control-plane}, {name: control-plane}]":                                              "nodes[control-plane] is listed twice",
		"nodes: [{name: control-plane, labels: {a b: c}}]":                                                   `nodes[control-plane].labels: "a b": name part`,
		"nodes: [{name: control-plane, labels: {a: b c}}]":                                                   `nodes[control-plane].labels: "a": a valid label`,
		"nodes: [{name: control-plane, labels: {kubernetes.io/hostname: a}}]":                                `nodes[control-plane].labels: "kubernetes.io/hostname": the kubelet`,
		"nodes: [{name: control-plane, taints: [{key: a}]}]":                                                 `nodes[control-plane].taints: "a": set its effect`,
		"nodes: [{name: control-plane, taints: [{key: a/, effect: NoExecute}]}]":                             `nodes[control-plane].taints: "a/": name part`,
		"nodes: [{name: control-plane, taints: [{key: a, effect: NoExecute}]}]":                              "nodes: the taints leave no node",
		"nodes: [{name: control-plane, taints: [{key: node.kubernetes.io/not-ready, effect: NoExecute}]}]":   `nodes[control-plane].taints: "node.kubernetes.io/not-ready": Kubernetes`,
		`workers: 1, nodes: [{name: worker-1, kubeadmPatches: "kind: KubeletConfiguration"}]`:                "nodes[worker-1].kubeadmPatches: document 1: KubeletConfiguration has no effect",
		`nodes: [{name: control-plane, kubeadmPatches: "{kind: ClusterConfiguration, imageRepository: a}"}]`: "nodes[control-plane].kubeadmPatches: document 1: imageRepository",
		`workers: 1, kubeadmPatches: "{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {register-with-taints: b}}}", nodes: [{name: worker-1, taints: [{key: a, effect: NoExecute}]}]`: "nodes[worker-1].taints: a patch sets",
		"taintControlPlane: true":                              "taintControlPlane leaves no node",
		"featureGates: {A=true: true}":                         `featureGates: "A=true"`,
		"cpuRequest: 2001m":                                    "cpuRequest 2001m exceeds template.cores, which is 2",
		"diskLimit: 20":                                        "diskLimit 20 is too small",
		"plainHTTPRegistries: ['a:65536']":                     `plainHTTPRegistries: "a:65536"`,
		"files: [{path: /a}]":                                  `files["/a"]: set either`,
		"files: [" + file("/a/../etc/hosts") + "]":             `files["/a/../etc/hosts"]: write an absolute path`,
		"files: [" + file("/etc/kubernetes") + "]":             `files["/etc/kubernetes"]: it would replace`,
		"files: [{path: /proc/sys, " + from + "}]":             `files["/proc/sys"]: it would replace /proc`,
		"files: [" + file("/etc/containerd/config.toml") + "]": `files["/etc/containerd/config.toml"]: it would replace`,
		"files: [" + file("/a") + "], nodes: [{name: control-plane, files: [" + file("/a/b") + "]}]": `nodes[control-plane].files["/a/b"]: another entry makes /a a file`,
		"plainHTTPRegistries: [r], files: [" + file(hostsDir+"/r/hosts.toml") + "]":                  `files["/etc/containerd/certs.d/r/hosts.toml"]: imageMirrors`,
		toml("a = 1\nb ="):  "containerdPatches[1]: line 2",
		toml("version = 1"): "containerdPatches[1]: version",
		toml("root = '/a'"): "containerdPatches[1]: root is managed",
		toml("disabled_plugins = ['" + criPlugin + "']"):                         "containerdPatches[1]: disabled_plugins",
		toml("[plugins.cri.registry]"):                                           "containerdPatches[1]: plugins.cri is not",
		toml(oldRegistry + ".mirrors.a]\nendpoint = 'b'"):                        "containerdPatches: registry has a value of the wrong type",
		toml(oldRegistry + ".configs.a.auth]\npassword = 'p'"):                   "containerdPatches[1]: registry has a login",
		toml(oldRegistry + ".auths.a]\nauth = 'p'"):                              "containerdPatches[1]: registry has a login",
		toml(newImages + ".registry.headers]\nauthorization = ['p']"):            "containerdPatches[1]: registry has a login",
		toml(oldRegistry + ".mirrors.'../a']"):                                   `containerdPatches: registry.mirrors has "../a"`,
		toml(oldRegistry + ".mirrors.a]\nendpoint = ['http://u:p@b']"):           "containerdPatches: an endpoint",
		"plainHTTPRegistries: [r], " + toml(oldRegistry+"]\nconfig_path = '/a'"): `containerdPatches: registry.config_path is "/a"`,
	} {
		if err := Validate(jobOf(t, fields)); !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", fields, err, want)
		}
	}
	for _, fields := range []string{
		"cpuRequest: 2, diskLimit: 1Gi",
		"workers: 1, taintControlPlane: true, nodes: [{name: worker-1, labels: {node-role.kubernetes.io/infra: ''}, taints: [{key: a, effect: NoExecute}]}]",
		"files: [{path: /etc/kubernetes/, " + from + "}, " + file("/var/lib/kubelet/config.json") + ", " + file("/a") + "]",
		"workers: 1, nodes: [{name: control-plane, files: [" + file("/a") + "]}, {name: worker-1, files: [" + file("/a/b") + "]}]",
		toml(oldRegistry + "]\nconfig_path = '/a'"),
	} {
		if err := Validate(jobOf(t, fields)); err != nil {
			t.Errorf("%s: %v", fields, err)
		}
	}
}

func TestWarnings(t *testing.T) {
	join := func(flags string) string {
		return "{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: " + flags + "}}\n---\n"
	}
	for patches, want := range map[string]string{
		join("{node-labels: zone=a}") + join("{node-labels: zone=b}"):            "replaces nodeRegistration.kubeletExtraArgs.node-labels of an earlier one, for all nodes that join; move each worker's patch to template.pod.nodes",
		join("[{name: v, value: 1}]") + join("[{name: max-pods, value: 1}]"):     "replaces nodeRegistration.kubeletExtraArgs.v of",
		join("{v: 1}") + join("{v: 1, max-pods: 9}"):                             "[]",
		join("{system-reserved: memory=8Gi}"):                                    "the system reservation memory=8Gi has no effect on node worker-1",
		"{kind: KubeletConfiguration, systemReserved: {cpu: 1001m}}":             "cpu=1001m has no effect on node control-plane",
		"{kind: KubeletConfiguration, systemReserved: {cpu: 1, memory: 1Gi}}":    "[]",
		"{kind: KubeletConfiguration, systemReserved: {ephemeral-storage: 1Gi}}": "[]",
	} {
		job := newJob(v1alpha1.PodTemplate{Workers: 2, KubeadmPatches: patches})
		if got := fmt.Sprint(Warnings(job)); Validate(job) != nil || !strings.Contains(got, want) {
			t.Errorf("%s: got %s, %v; want %s", patches, got, Validate(job), want)
		}
	}
}

func TestAReservationComesOutOfTheNodesSize(t *testing.T) {
	for reserved, want := range map[string]Reservation{
		"{memory: 1324Mi, cpu: 250m, pid: 9}": {MoreKiB: 1 << 20, MoreMilliCPU: 250, Others: ",pid=9"},
		"{memory: 1325Mi, cpu: 2}":            {},
		"{memory: 100Mi, cpu: -1}":            {},
	} {
		job := newJob(v1alpha1.PodTemplate{KubeadmPatches: "{kind: KubeletConfiguration, systemReserved: " + reserved + "}"})
		c, err := Cluster(job, "")
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := Reserved(job, c, 0); got != want {
			t.Errorf("%s: got %+v, want %+v", reserved, got, want)
		}
	}
}

func TestRecordListsTheFilesOfEachNode(t *testing.T) {
	const (
		empty = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
		abc   = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
	)
	job := jobOf(t, "workers: 1")
	job.Files = []podjob.File{{Path: "/a"}, {Node: "worker-1", Path: "/a", Data: []byte("abc")}}
	text, err := Record(job)
	var object corev1.ConfigMap
	var got podrecord.Record
	if err != nil || json.Unmarshal([]byte(text), &object) != nil || json.Unmarshal([]byte(object.Data[podrecord.Key]), &got) != nil {
		t.Fatalf("%v: %s", err, text)
	}
	want := podrecord.Record{Template: job.Template, Files: []podrecord.File{{Node: "control-plane", Path: "/a", SHA256: empty}, {Node: "worker-1", Path: "/a", SHA256: abc}}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	job.Template.Workers = 253
	for n := range 50 {
		job.Files = append(job.Files, podjob.File{Path: fmt.Sprint("/d/", n)})
	}
	if err := Validate(job); !errors.Is(err, errTooManyFiles) {
		t.Errorf("got %v", err)
	}
}

func TestRequestAndDiskLimit(t *testing.T) {
	job := jobOf(t, "cpuRequest: 1500m, diskLimit: 20Gi")
	r := Spec(job, 0).Containers[0].Resources
	if got := fmt.Sprint(r.Requests.Cpu(), r.Limits.Cpu(), r.Requests.StorageEphemeral(), r.Limits.StorageEphemeral()); got != "1500m 2 20Gi 20Gi" {
		t.Errorf("got %s", got)
	}
	evicted := corev1.PodStatus{Phase: corev1.PodFailed, Reason: "Evicted", Message: "Pod ephemeral local storage usage exceeds the total limit of containers 20Gi. "}
	if _, message := Lost(job, &corev1.Pod{Status: evicted}); !strings.HasSuffix(message, "20Gi; raise template.pod.diskLimit") {
		t.Errorf("got %s", message)
	}
}
