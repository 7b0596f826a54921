package kindconfig

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/kind/pkg/apis/config/v1alpha4"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/podrecord"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const header = "kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n"

var testSources = Sources{
	"audit.yaml": {Files: []File{{Path: ".", HostPath: "audit.yaml", SHA256: "a", Mode: 0o644, Content: []byte("resources: [secrets]\n")}}},
	"dir": {Files: []File{
		{Path: "audit.yaml", HostPath: "dir/audit.yaml", SHA256: "b", Mode: 0o755, Content: []byte("rules: []\n")},
		{Path: "sub/tls.pem", HostPath: "dir/sub/tls.pem", SHA256: "c", Mode: 0o644, Content: []byte("-----BEGIN EC PRIVATE KEY-----\n")},
	}},
	"socket": {Problem: "it is a socket"},
}

func convert(text string) (*Config, error) {
	cluster, err := Parse([]byte(text))
	if err != nil {
		return nil, err
	}
	return Convert(cluster, "", testSources)
}

func mustConvert(t *testing.T, body string) *Config {
	t.Helper()
	c, err := convert(header + body)
	if err != nil {
		t.Fatalf("%v\n%s", err, body)
	}
	return c
}

func decode[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

// boot returns the cluster that the provisioning step builds for a pool.
func boot(p *Pool) Cluster {
	job := podjob.New(&v1alpha1.ClusterTemplate{Pod: &p.Template})
	cluster := Cluster{Nodes: map[string]corev1.Node{}, Record: &podrecord.Record{Template: job.Template}}
	for i := range int(p.Template.Workers) + 1 {
		name, node := "control-plane", corev1.Node{}
		if i > 0 {
			name = nodeName(v1alpha4.WorkerRole, i-1)
		}
		node.Name, node.Status.NodeInfo.KubeletVersion = podnode.Name(i), minorOfImage(p.Template.Image)+".7"
		cluster.Nodes[name] = node
		for _, source := range podnode.Sources(&p.Template) {
			file := p.ConfigMap[source.Key]
			if source.SecretRef != nil {
				file = p.Secret[source.Key]
			}
			if source.Node == "" || source.Node == node.Name {
				cluster.Record.Files = append(cluster.Record.Files, podrecord.File{Node: node.Name, Path: source.Path, SHA256: file.SHA256})
			}
		}
	}
	return cluster
}

// conversions have a configuration, its template without the default image and networkPolicies, and the names of what is lost.
var conversions = map[string]struct{ config, template, lost string }{
	"the default": {"", "{}", ""},
	"labels, and a patch that replaces them": {`
nodes:
- role: worker
  labels: {skip: true}
- labels: {dropped: x}
  kubeadmConfigPatches: ["{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: {node-labels: 'ingress-ready=true,a=b'}}}"]`,
		"{workers: 1, taintControlPlane: true, nodes: [{name: control-plane, labels: {ingress-ready: 'true', a: b}}, {name: worker-1, labels: {skip: 'true'}}]}", ""},
	"taints": {`
nodes:
- kubeadmConfigPatches: ["{kind: InitConfiguration, nodeRegistration: {taints: []}}"]
- role: worker
  kubeadmConfigPatches: ["{kind: JoinConfiguration, nodeRegistration: {taints: [{key: gpu, value: true, effect: NoSchedule}]}}"]
- role: worker
  kubeadmConfigPatches: ["{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {register-with-taints: 'a=b:NoExecute', v: 4}}}"]`, `
workers: 2
nodes:
- {name: worker-1, taints: [{key: gpu, value: 'true', effect: NoSchedule}]}
- name: worker-2
  taints: [{key: a, value: b, effect: NoExecute}]
  kubeadmPatches: "kind: JoinConfiguration\nnodeRegistration:\n  kubeletExtraArgs:\n    v: \"4\"\n"`, ""},
	"patches for several versions of kubeadm": {`
runtimeConfig: {api/alpha: "true"}
networking: {kubeProxyMode: ipvs}
kubeadmConfigPatches:
- "{kind: ClusterConfiguration, apiVersion: kubeadm.k8s.io/v1beta4, apiServer: {extraArgs: [{name: v, value: '4'}]}}"
- "{kind: ClusterConfiguration, apiVersion: kubeadm.k8s.io/v1beta3, apiServer: {extraArgs: {v: '3'}}}"
- "{kind: ClusterConfiguration, apiVersion: kubeadm.k8s.io/v1beta2, apiServer: {extraArgs: {v: '2'}}}"
- "{kind: InitConfiguration, apiVersion: kubeadm.k8s.io/v1beta3, metadata: {name: config}, nodeRegistration: {kubeletExtraArgs: {v: 3}}}"`, `
kubeadmPatches: |
  kind: ClusterConfiguration
  apiServer:
    extraArgs:
      runtime-config: api/alpha=true
      v: "4"
  ---
  kind: InitConfiguration
  nodeRegistration:
    kubeletExtraArgs:
      v: "3"
  ---
  kind: KubeProxyConfiguration
  mode: ipvs
`, ""},
	"JSON 6902": {`
kubeadmConfigPatchesJSON6902:
- group: kubeadm.k8s.io
  version: v1beta4
  kind: ClusterConfiguration
  patch: |
    - {op: add, path: /apiServer/certSANs/-, value: docker}
    - {op: add, path: /scheduler/extraArgs/-, value: {name: v, value: "2"}}
    - {op: replace, path: /networking/serviceSubnet, value: 10.11.0.0/16}`,
		`{serviceCIDR: 10.11.0.0/16, kubeadmPatches: "kind: ClusterConfiguration\napiServer:\n  certSANs:\n  - docker\nscheduler:\n  extraArgs:\n    v: \"2\"\n"}`, ""},
	"a flag by its position": {`
kubeadmConfigPatchesJSON6902: [{group: kubeadm.k8s.io, version: v1beta4, kind: ClusterConfiguration, patch: "[{op: remove, path: /apiServer/extraArgs/0}]"}]`,
		"{}", "kubeadm-patches"},
	"one refused field of a patch": {`kubeadmConfigPatches: ["{kind: ClusterConfiguration, imageRepository: example.com, clusterName: a, etcd: {local: {dataDir: /tmp/etcd}}}"]`,
		`{kubeadmPatches: "kind: ClusterConfiguration\nclusterName: a\n"}`, "kubeadm-patches"},
	"a worker's kubelet patch, which kubeadm ignores": {`nodes: [{}, {role: worker, kubeadmConfigPatches: ["{kind: KubeletConfiguration, maxPods: 9}"]}]`,
		"{workers: 1, taintControlPlane: true}", ""},
	"files": {`
nodes:
- extraMounts: [{hostPath: audit.yaml, containerPath: /etc/audit.yaml}, {hostPath: dir, containerPath: /opt/dir/}]
- {role: worker, extraMounts: [{hostPath: audit.yaml, containerPath: /etc/audit.yaml}]}`, `
workers: 1
taintControlPlane: true
files: [{path: /etc/audit.yaml, configMapRef: {name: p-files}, key: audit.yaml}]
nodes:
- name: control-plane
  files:
  - {path: /opt/dir/audit.yaml, configMapRef: {name: p-files}, key: 2-audit.yaml, mode: 493}
  - {path: /opt/dir/sub/tls.pem, secretRef: {name: p-files}, key: tls.pem}`, ""},
	"mounts that no copy replaces": {"nodes: [{extraMounts: [{hostPath: socket, containerPath: /s}, {hostPath: empty, containerPath: /e}, {hostPath: audit.yaml, containerPath: /proc/a}]}]",
		"{}", "mounts"},
	"gates, containerd and an image": {`
featureGates: {ImageVolume: true}
containerdConfigPatches: ["[plugins.'io.containerd.grpc.v1.cri'.registry.mirrors.'localhost:5001']\nendpoint = ['http://registry:5000']"]
nodes: [{image: "kindest/node:v1.34.0"}]`, `
image: docker.io/kindest/node:v1.34.0
featureGates: {ImageVolume: true}
containerdPatches: ["[plugins.'io.containerd.grpc.v1.cri'.registry.mirrors.'localhost:5001']\nendpoint = ['http://registry:5000']"]`, ""},
	"a registry's login":           {`containerdConfigPatches: ["[plugins.'io.containerd.grpc.v1.cri'.registry.configs.r.auth]\npassword = 'p'"]`, "{}", "containerd-patches"},
	"an old image":                 {"nodes: [{image: 'kindest/node:v1.29.2'}]", "{}", "version"},
	"kind's own subnets":           {"networking: {podSubnet: 10.244.0.0/16, serviceSubnet: 10.96.0.0/12}", "{}", "pod-subnet,service-subnet"},
	"another network":              {"networking: {ipFamily: dual, podSubnet: 'fd00::/56,10.10.0.0/16', disableDefaultCNI: true, kubeProxyMode: none, dnsSearch: []}", "{podCIDR: 10.10.0.0/16}", "cni,dns-search,ip-family,kube-proxy"},
	"several control planes":       {"nodes: [{}, {}, {}]", "{}", "control-planes"},
	"ports that are not forwarded": {"nodes: [{extraPortMappings: [{containerPort: 53, protocol: udp}, {containerPort: 80, listenAddress: 192.0.2.1}]}]", "{}", "listen-address,ports"},
}

func TestPoolOfAConfiguration(t *testing.T) {
	for name, tt := range conversions {
		t.Run(name, func(t *testing.T) {
			want := decode[v1alpha1.PodTemplate](t, tt.template)
			if want.Image == "" {
				want.Image = DefaultImage
			}
			if !strings.Contains(tt.lost, string(CNI)) {
				want.NetworkPolicies = v1alpha1.NetworkPoliciesEnforce
			}
			pool := mustConvert(t, tt.config).Pool("p")
			if diff := cmp.Diff(want, pool.Template); diff != "" || Join(pool.Lost.Names()) != tt.lost {
				t.Errorf("lost %q, want %q\n%s", pool.Lost, tt.lost, diff)
			}
		})
	}
}

func TestPatchThatNeedsALostMountIsNamed(t *testing.T) {
	for hostPath, want := range map[string]bool{"socket": true, "dir": false} {
		pool := mustConvert(t, `kubeadmConfigPatches: ["{kind: InitConfiguration, patches: {directory: /patches}}"]
nodes: [{extraMounts: [{containerPath: /patches, hostPath: `+hostPath+`}]}]`).Pool("p")
		if strings.Contains(fmt.Sprint(pool.Notes), "until you add /patches") != want {
			t.Errorf("%s: got %q", hostPath, pool.Notes)
		}
	}
}

func TestPatchWithoutEffectIsNamed(t *testing.T) {
	pool := mustConvert(t, `kubeadmConfigPatches: ["{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: {system-reserved: memory=8Gi}}}"]`).Pool("p")
	if !strings.Contains(fmt.Sprint(pool.Notes), "memory=8Gi has no effect") {
		t.Errorf("got %q", pool.Notes)
	}
}

func TestPorts(t *testing.T) {
	c := mustConvert(t, `networking: {apiServerPort: 6444, apiServerAddress: 0.0.0.0}
nodes: [{}, {role: worker, extraPortMappings: [{containerPort: 80, hostPort: 8080}, {containerPort: 443, hostPort: -1, listenAddress: "::1"}]}]`)
	if got, want := fmt.Sprint(c.Ports), "[{worker 127.0.0.1:8080 80 false} {worker [::1]:0 443 false} {control-plane 127.0.0.1:6444 6443 true}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestNotesOnPorts(t *testing.T) {
	for hostPort, want := range map[int]string{
		1024: "forwards 127.0.0.1:1024 to it",
		0:    "forwards a free port of 127.0.0.1 to it",
		1023: "forwards 127.0.0.1:1023 to it, but a hostPort below 1024 needs root, or on Linux a lower sysctl net.ipv4.ip_unprivileged_port_start",
	} {
		notes := mustConvert(t, fmt.Sprintf("nodes: [{extraPortMappings: [{containerPort: 80, hostPort: %d}]}]", hostPort)).Pool("p").Notes
		if len(notes) == 0 || !strings.HasSuffix(notes[len(notes)-1], want) {
			t.Errorf("hostPort %d: got %q, want %q", hostPort, notes, want)
		}
	}
}

var mistakes = map[string]string{
	"":                                     "unknown apiVersion",
	"kind: Pod\napiVersion: " + apiVersion: "unknown kind Pod",
	"[a]":                                  "could not determine",
	header + "node: []":                    "field node not found in type Cluster",
	header + "name: a\nname: b":            `"name" already defined`,
	header + "nodes: [{role: master}]":     `"master" is not a valid node role`,
	header + "nodes: [{role: worker}]":     "at least one control-plane",
	header + "nodes: [{labels: {a: b c}}]": "invalid label",
	header + "nodes: [{extraPortMappings: [{containerPort: 80, hostPort: 70000}]}]":                             "invalid hostPort",
	header + "nodes: [{extraPortMappings: [{containerPort: 80, protocol: icmp}]}]":                              "Unknown PortMappingProtocol",
	header + "nodes: [{extraPortMappings: [{containerPort: 1, hostPort: 9}, {containerPort: 2, hostPort: 9}]}]": "already configured",
	header + "networking: {podSubnet: 'fd00::/56'}":                                                             "invalid pod subnet",
	header + "networking: {kubeProxyMode: userspace}":                                                           "invalid kubeProxyMode",
	header + "kubeadmConfigPatches: ['a: [']":                                                                   "kubeadmConfigPatches[0]",
	header + "kubeadmConfigPatches: ['{kind: ClusterConfiguration, apiServer: {extraArgs: --v}}']":              "apiServer.extraArgs is neither",
	header + "kubeadmConfigPatches: ['{kind: InitConfiguration, nodeRegistration: {taints: [{key: a}]}}']":      "invalid taint",
	header + "kubeadmConfigPatchesJSON6902: [{patch: 'a: b'}]":                                                  "kubeadmConfigPatchesJSON6902[0]",
	header + "containerdConfigPatches: ['[a']":                                                                  "containerdConfigPatches[0]",
}

func TestMistakesAreNamed(t *testing.T) {
	for text, want := range mistakes {
		if _, err := convert(text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s\ngot %v, want %s", text, err, want)
		}
	}
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	plain := header + "kubeadmConfigPatches:\n- |\n  kind: KubeletConfiguration\n  maxPods: 9\n"
	want, _ := convert(plain)
	for _, text := range []string{
		"\ufeff" + plain, strings.ReplaceAll(plain, "\n", "\r\n"), "# a\n---\n" + plain + "---\n", plain + "---\nkind: Pod\n",
		"\xff\xfe" + strings.Join(strings.Split(plain, ""), "\x00") + "\x00",
	} {
		if got, err := convert(text); err != nil || !cmp.Equal(got.Nodes[0].Settings, want.Nodes[0].Settings) || len(got.Nodes[0].Settings) != 1 {
			t.Errorf("%q: got %+v, %v", text, got, err)
		}
	}
}

func TestDifferencesFromACluster(t *testing.T) {
	const (
		patch  = `kubeadmConfigPatches: ["{kind: ClusterConfiguration, apiServer: {extraArgs: {v: 4}, certSANs: [a]}}"]`
		mount  = "nodes: [{extraMounts: [{hostPath: audit.yaml, containerPath: /opt/audit.yaml}]}]"
		cdi    = `containerdConfigPatches: ["[plugins.'io.containerd.grpc.v1.cri']\nenable_cdi = true"]`
		gates  = "featureGates: {A: true}"
		stored = "kind: ClusterConfiguration\napiServer: {certSANs: [a], extraArgs: [{name: v, value: '4'}, {name: feature-gates, value: 'B=true,A=true'}]}\n" +
			"networking: {podSubnet: 10.10.0.0/16}\n---\nkind: KubeletConfiguration\nfeatureGates: {A: true}\nsyncFrequency: 1m0s"
	)
	for name, tt := range map[string]struct {
		config, pool string
		unrecorded   bool
		want         string
	}{
		"kind's defaults are no requirement": {pool: "nodes: [{image: 'kindest/node:v1.33.1'}, {role: worker}]\n" + gates},
		"another patch version":              {config: "nodes: [{image: 'kindest/node:v1.38.9'}]"},
		"another minor version":              {config: "nodes: [{image: 'kindest/node:v1.35.4'}]", want: "version"},
		"an image without a version":         {config: "nodes: [{image: 'node:latest'}]", want: "version"},
		"more workers":                       {config: "nodes: [{}]", pool: "nodes: [{}, {role: worker}]", want: "workers"},
		"a plain pool":                       {config: patch + "\n" + mount + "\n" + cdi + "\n" + gates, want: "containerd-patches,feature-gates,kubeadm-patches,mounts"},
		"another value":                      {config: gates, pool: "featureGates: {A: false}", want: "feature-gates"},
		"other content":                      {config: mount, pool: "nodes: [{extraMounts: [{hostPath: dir, containerPath: /opt}]}]", want: "mounts"},
		"further flags and names":            {config: patch, pool: strings.NewReplacer("v: 4", "a: b, v: '4'", "[a]", "[b, a]").Replace(patch)},
		"what every pool sets":               {config: "networking: {kubeProxyMode: iptables}\n" + `kubeadmConfigPatches: ["{kind: KubeletConfiguration, failSwapOn: false}"]`},
		"the patch of another worker": {
			config: `nodes: [{}, {role: worker}, {role: worker, kubeadmConfigPatches: ["{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {v: 4}}}"]}]`,
			pool:   `nodes: [{}, {role: worker, kubeadmConfigPatches: ["{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {v: 4}}}"]}, {role: worker}]`,
			want:   "kubeadm-patches",
		},
		"what kubeadm stores": {
			config: patch + "\n" + gates + "\nnetworking: {podSubnet: 10.10.0.0/16}\n" + `nodes: [{kubeadmConfigPatches: ["{kind: KubeletConfiguration, syncFrequency: 60s}"]}]`, unrecorded: true,
		},
		"what only a record shows": {
			config:     mount + "\n" + cdi + "\n" + `kubeadmConfigPatches: ["{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: {v: 4}}}"]`,
			unrecorded: true, want: "containerd-patches,kubeadm-patches,mounts",
		},
	} {
		cluster := boot(mustConvert(t, tt.pool).Pool("p"))
		if tt.unrecorded {
			cluster.Record, cluster.Stored = nil, stored
		}
		if got := mustConvert(t, tt.config).Compare(cluster); Join(got.Names()) != tt.want {
			t.Errorf("%s: got %q, want %s", name, got, tt.want)
		}
	}
}

func randomConfiguration(random *rand.Rand) *v1alpha4.Cluster {
	one := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	rarely := func(choices ...string) string { return one("", "", "", one(choices...)) }
	patches := func() (list []string) {
		for range random.IntN(3) {
			flags := one("{v: 1}", "{v: '2', a: b}", "{v: null}", "[{name: v, value: '3'}]", "{feature-gates: 'B=true'}")
			registration := one("kubeletExtraArgs: "+flags, "kubeletExtraArgs: {node-labels: a=c}", "taints: []", "taints: [{key: a, effect: NoSchedule}]", "name: reserved")
			list = append(list, one(
				"kind: "+one(initKind, joinKind)+"\nnodeRegistration: {"+registration+"}",
				"kind: ClusterConfiguration\n"+rarely("apiVersion: "+formerAPI, "apiVersion: "+currentAPI)+"\n"+one("apiServer", "scheduler")+": {extraArgs: "+flags+"}",
				"kind: ClusterConfiguration\n"+one("apiServer: {certSANs: [a, localhost]}", "apiServer: {timeoutForControlPlane: 9m}", "controlPlaneEndpoint: a", "etcd: {local: {extraArgs: {unsafe-no-fsync: true}}}"),
				"kind: KubeletConfiguration\n"+one("maxPods: 200", "evictionHard: null", "evictionHard: {nodefs.available: 0}", "featureGates: {A: false}", "staticPodPath: /a"),
			))
		}
		return list
	}
	cluster := &v1alpha4.Cluster{KubeadmConfigPatches: patches(), FeatureGates: map[string]bool{one("A", "C"): random.IntN(2) == 0}, Networking: v1alpha4.Networking{
		PodSubnet: rarely("10.244.0.0/16", "10.10.0.0/16", "10.10.0.0/24"), ServiceSubnet: rarely("10.96.0.0/16", "10.10.0.0/16", "10.11.0.0/16"),
		KubeProxyMode: v1alpha4.ProxyMode(rarely("ipvs", "iptables", "none")),
	}}
	cluster.ContainerdConfigPatches = []string{rarely("root = '/a'", "[debug]\nlevel = 'debug'", "version = 2\n[debug]\nlevel = 'info'"), rarely("[debug]\nlevel = 'warn'")}
	for i := range random.IntN(5) {
		node := v1alpha4.Node{KubeadmConfigPatches: patches(), Labels: map[string]string{"a": one("a", "b")}, Image: rarely("kindest/node:v1.36.1", "kindest/node:v1.33.0", "kindest/node:v1.30.0", "node:dev")}
		if i > 0 {
			node.Role = v1alpha4.WorkerRole
		}
		for range random.IntN(3) {
			node.ExtraMounts = append(node.ExtraMounts, v1alpha4.Mount{HostPath: one("audit.yaml", "dir", "dir", rarely("socket")+"audit.yaml"), ContainerPath: one("/opt/a", "/opt/b", "/srv", "/sys/a")})
		}
		cluster.Nodes = append(cluster.Nodes, node)
	}
	return cluster
}

// A pool differs from its configuration exactly in what its conversion has named, also after kind has sent the configuration to run.
func TestPoolDiffersOnlyInWhatIsLost(t *testing.T) {
	complete := 0
	for seed := range uint64(120) {
		cluster := randomConfiguration(rand.New(rand.NewPCG(seed, 0)))
		c, err := Convert(cluster, "", testSources)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		pool, sent := c.Pool("p"), &Config{}
		encoded, _ := json.Marshal(c)
		if err := json.Unmarshal(encoded, sent); err != nil {
			t.Fatal(err)
		}
		err = podnode.Validate(podjob.New(&v1alpha1.ClusterTemplate{Pod: &pool.Template}))
		if got := sent.Compare(boot(pool)); err != nil || !slices.Equal(got.Names(), pool.Lost.Names()) {
			text, _ := yaml.Marshal(cluster)
			t.Fatalf("seed %d: %v\ndiffers in %q\nlost %q\n%s", seed, err, got, pool.Lost, text)
		}
		if len(pool.Lost) == 0 {
			complete++
		}
	}
	if complete < 10 {
		t.Errorf("only %d pools have all of their configuration", complete)
	}
}

func TestTaintsOfALeasedNode(t *testing.T) {
	other := corev1.Taint{Key: "other", Effect: corev1.TaintEffectNoExecute}
	for name, tt := range map[string]struct {
		config     string
		hasWorkers bool
		has, want  []corev1.Taint
	}{
		"workers":                 {"nodes: [{}, {role: worker}]", true, []corev1.Taint{other}, []corev1.Taint{other, controlPlaneTaint}},
		"workers that it lacks":   {"nodes: [{}, {role: worker}]", false, nil, nil},
		"a single node":           {"nodes: [{}]", true, []corev1.Taint{controlPlaneTaint, other}, []corev1.Taint{other}},
		"nothing about the nodes": {"", true, []corev1.Taint{controlPlaneTaint}, []corev1.Taint{controlPlaneTaint}},
	} {
		c := mustConvert(t, tt.config)
		if got := c.Taints(c.Nodes[0], corev1.Node{Spec: corev1.NodeSpec{Taints: tt.has}}, tt.hasWorkers); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestReadMounts(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, content := range map[string]string{"dir/sub/a": "a", "large": strings.Repeat("a", maxFilesSize+1)} {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got := ReadMounts(&v1alpha4.Cluster{Nodes: []v1alpha4.Node{{ExtraMounts: []v1alpha4.Mount{{HostPath: "dir"}, {HostPath: "large"}, {HostPath: "missing"}, {HostPath: os.DevNull}, {HostPath: "/proc/version"}, {HostPath: "/sys/"}}}}})
	if files := got["dir"].Files; len(files) != 1 || files[0].Path != "sub/a" || !strings.HasPrefix(files[0].SHA256, "ca978112") {
		t.Errorf("got %+v", got["dir"])
	}
	for name, want := range map[string]string{"large": "larger than", "missing": "does not exist", os.DevNull: "device", "/proc/version": "kernel", "/sys/": "kernel"} {
		if !strings.Contains(got[name].Problem, want) {
			t.Errorf("%s: got %q, want %s", name, got[name].Problem, want)
		}
	}
}

func TestCredentialsGoToASecret(t *testing.T) {
	for _, f := range []File{
		{Path: "/a", Mode: 0o600}, {Path: "/tls.key", Mode: 0o644}, {Path: "/a", HostPath: "tokens.csv", Mode: 0o644},
		{Path: "/a", Mode: 0o644, Content: []byte(`{"auths": {"a": {"auth": "YTpi"}}}`)}, {Path: "/a", Mode: 0o644, Content: []byte("- secret: c2VjcmV0")},
		{Path: "/a", Mode: 0o644, Content: []byte("https://user:word@example.com")}, {Path: "/a", Mode: 0o644, Content: []byte{0x30, 0x82, 0}},
	} {
		if !f.maybeSecret() {
			t.Errorf("%s with %q goes to a ConfigMap", f.Path, f.Content)
		}
	}
}

func TestDefaultsFollowTheRepository(t *testing.T) {
	_, digest, _ := strings.Cut(DefaultImage, "@")
	for file, want := range map[string]string{
		"go.mod":                                 "sigs.k8s.io/kind v" + KindVersion + "\n",
		"examples/quickstart-pods/300-pool.yaml": DefaultImage,
		"README.md":                              DefaultImage,
		"test/rig/nodeimage/nodeimage.go":        digest,
	} {
		if text, err := os.ReadFile(filepath.Join("../../..", file)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %s: %v", file, want, err)
		}
	}
}

func FuzzConfiguration(f *testing.F) {
	for text := range maps.Keys(mistakes) {
		f.Add(text)
	}
	for _, tt := range conversions {
		f.Add(header + tt.config)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := convert(text)
		if err != nil {
			return
		}
		pool := c.Pool("p")
		if err := podnode.Validate(podjob.New(&v1alpha1.ClusterTemplate{Pod: &pool.Template})); err != nil {
			t.Fatal(err)
		}
		if _, err := json.Marshal(c); err != nil {
			t.Fatal(err)
		}
		c.Compare(boot(pool))
	})
}
