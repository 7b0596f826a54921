package sshhost

import (
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/manifest"
)

// dataKind is a kind of directory in which a program keeps a cluster's data or keys.
type dataKind struct {
	// name is stored on hosts, in recordFile.
	name        string
	defaultPath string
	// patterns match the files that the program writes there. They are narrow, because the directory can be a whole disk
	// with other files. Both member and member/snap/db are patterns, because a link or mount can put the latter elsewhere.
	patterns []string
	// reusesFiles is true if the program may write the cluster's data into files that existed before the claim.
	reusesFiles bool
}

var (
	etcdData     = &dataKind{"etcd-data", "/var/lib/etcd", patterns(etcdNames), true}
	etcdLog      = &dataKind{"etcd-wal", "", patterns("HEX16-HEX16.wal* [01].tmp"), true}
	etcdKeys     = &dataKind{"etcd-keys", "/etc/kubernetes/pki", withSuffixes(etcdKeyNames, ".crt", ".key"), false}
	kubeconfigs  = &dataKind{"kubeconfigs", "/etc/kubernetes", withSuffixes(kubeconfigNames, ".conf"), false}
	certificates = &dataKind{"certificates", "/etc/kubernetes/pki", append(withSuffixes(keyNames, ".crt", ".key"), "sa.key", "sa.pub"), false}
	kubeletKeys  = &dataKind{"kubelet-keys", "/var/lib/kubelet/pki", patterns(kubeletKeyNames), false}
	kubeletData  = &dataKind{"kubelet-data", "/var/lib/kubelet", patterns(kubeletNames), false}
	// containerd stores the environment variables of each container, whose values can come from Secrets.
	containerdData = &dataKind{"containerd-data", "/var/lib/containerd", patterns("io.containerd.*.v[0-9].*"), false}

	dataKinds = []*dataKind{
		etcdData, etcdLog, etcdKeys, kubeconfigs, certificates, kubeletData, kubeletKeys, containerdData,
	}
)

const (
	etcdNames = `member member/snap/db member/snap/db.tmp* member/snap/HEX16*.snap*
		member/wal/HEX16-HEX16.wal* member/wal/[01].tmp`
	etcdKeyNames    = "apiserver-etcd-client etcd/ca etcd/server etcd/peer etcd/healthcheck-client"
	kubeconfigNames = "admin super-admin kubelet bootstrap-kubelet controller-manager scheduler"
	keyNames        = "ca apiserver apiserver-kubelet-client front-proxy-ca front-proxy-client"
	kubeletKeyNames = `kubelet.crt kubelet.key kubelet-client.key.tmp
		kubelet-client-current.pem kubelet-client-updated.pem kubelet-client-DATE-??-??-??.pem
		kubelet-server-current.pem kubelet-server-updated.pem kubelet-server-DATE-??-??-??.pem`
	// A static pod's UID is a hash, and that of any other pod is a UUID.
	kubeletNames = `pods/HEX16HEX16 pods/HEX4HEX4-HEX4-HEX4-HEX4-HEX4HEX4HEX4
		plugins/kubernetes.io plugins_registry/*.sock pod-resources/kubelet.sock pods-api/pods-api.sock
		checkpoints/checkpoint-*_*-DATET??:??:??*.tar image_manager/pulling image_manager/pulled
		cpu_manager_state memory_manager_state dra_manager_state allocated_pods_state actuated_pods_state
		dra_health_state graceful_node_shutdown_state config.json`
)

var kubeletFlag = regexp.MustCompile(`--(root|cert)[-_]dir[= ]+("[^"\n]+"|'[^'\n]+'|[^\s"']+)`)

// patterns expands the abbreviations in a list of shell patterns.
func patterns(list string) []string {
	hex4 := strings.Repeat("[0-9a-f]", 4)
	return strings.Fields(strings.NewReplacer("HEX16", strings.Repeat(hex4, 4), "HEX4", hex4, "DATE", "2???-??-??").Replace(list))
}

func withSuffixes(names string, suffixes ...string) (all []string) {
	for name := range strings.FieldsSeq(names) {
		for _, suffix := range suffixes {
			all = append(all, name+suffix)
		}
	}
	return all
}

type dataDirectory struct {
	*dataKind
	path string
	// part is empty unless path holds only one subdirectory of the program's directory, because a link or mount has put
	// that subdirectory elsewhere. part is then its name, such as "member/wal/".
	part string
}

// ownPatterns returns the patterns that apply in the directory, relative to it.
func (d dataDirectory) ownPatterns() (own []string) {
	for _, pattern := range d.patterns {
		if rest, ok := strings.CutPrefix(pattern, d.part); ok {
			own = append(own, rest)
		}
	}
	return own
}

// dataDirectories returns the default directories, and then any others that the output of scripts/data.sh names.
func dataDirectories(out sections) (all []dataDirectory) {
	addPart := func(kind *dataKind, name, part string) {
		directory := dataDirectory{kind, path.Join("/", name), part}
		if name != "" && !slices.Contains(all, directory) {
			all = append(all, directory)
		}
	}
	add := func(kind *dataKind, name string) { addPart(kind, name, "") }
	etcd, apiServer := parseStaticPod(out.text("static-pod etcd")), out.text("static-pod kube-apiserver")
	// The keys for an external etcd belong to the user, so the reset looks for etcd's keys only if etcd is local.
	// It also looks if there is no API server yet, because a join that fails early leaves keys but no static pods.
	localEtcd := len(etcd.Containers) > 0 || strings.Contains(apiServer, "--etcd-servers=https://127.0.0.1:2379\n")
	for _, kind := range dataKinds {
		if kind != etcdKeys || localEtcd || apiServer == "" {
			add(kind, kind.defaultPath)
		}
	}
	add(etcdData, etcdPath(etcd, "--data-dir="))
	add(etcdLog, etcdPath(etcd, "--wal-dir="))
	keys := volumePath(parseStaticPod(apiServer), "k8s-certs")
	add(certificates, keys)
	if localEtcd {
		add(etcdKeys, keys)
	}
	for _, match := range kubeletFlag.FindAllStringSubmatch(out.text("kubelet-settings"), -1) {
		add(map[string]*dataKind{"root": kubeletData, "cert": kubeletKeys}[match[1]], strings.Trim(match[2], `"'`))
	}
	for _, record := range parseRecords(out) {
		if i := slices.IndexFunc(dataKinds, func(kind *dataKind) bool { return kind.name == record.Kind }); i >= 0 {
			addPart(dataKinds[i], unescape(record.Path), record.Part)
		}
	}
	return all
}

// dataArgs returns the arguments of scripts/data.sh.
func dataArgs(directories []dataDirectory) (args []string) {
	for _, directory := range directories {
		for _, pattern := range directory.ownPatterns() {
			args = append(args, directory.path, pattern)
		}
	}
	return args
}

// parseStaticPod returns an empty spec for a file that the kubelet could not have run.
func parseStaticPod(text string) corev1.PodSpec {
	var pod corev1.Pod
	documents, err := manifest.Documents(text)
	if err != nil || len(documents) == 0 || json.Unmarshal(documents[0], &pod) != nil {
		return corev1.PodSpec{}
	}
	return pod.Spec
}

func volumePath(pod corev1.PodSpec, name string) string {
	for _, volume := range pod.Volumes {
		if volume.Name == name && volume.HostPath != nil {
			return volume.HostPath.Path
		}
	}
	return ""
}

// etcdPath returns the host's path for the directory in a flag of etcd, or "" if that is on no hostPath volume.
func etcdPath(pod corev1.PodSpec, prefix string) string {
	at := slices.IndexFunc(pod.Containers, func(c corev1.Container) bool { return c.Name == "etcd" })
	if at < 0 {
		return ""
	}
	etcd, directory := pod.Containers[at], ""
	for _, arg := range slices.Concat(etcd.Command, etcd.Args) {
		if strings.HasPrefix(arg, prefix) {
			directory = arg[len(prefix):]
		}
	}
	var holder corev1.VolumeMount
	for _, m := range etcd.VolumeMounts {
		if directory != "" && within(directory, m.MountPath) && len(m.MountPath) > len(holder.MountPath) {
			holder = m
		}
	}
	volume := volumePath(pod, holder.Name)
	if volume == "" {
		return ""
	}
	return path.Join(volume, holder.SubPath, strings.TrimPrefix(directory, path.Clean(holder.MountPath)))
}
