package sshhost

import (
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"time"
)

const movedEtcdPod = `spec:
  containers:
  - name: etcd
    command: [etcd, --data-dir=/data/etcd, --wal-dir=/not/mounted]
    volumeMounts: [{name: etcd-data, mountPath: /data/etcd/, subPath: team}, {name: backups, mountPath: /data}]
  - {name: backup, args: [--data-dir=/backups], volumeMounts: [{name: backups, mountPath: /backups}]}
  volumes: [{name: etcd-data, hostPath: {path: /mnt/disk}}, {name: backups, hostPath: {path: /mnt/backups}}]`

func TestDataDirectoriesAreLearnedFromTheHost(t *testing.T) {
	got := dataDirectories(sections{
		"static-pod etcd":           {movedEtcdPod},
		"static-pod kube-apiserver": {"spec: {volumes: [{name: k8s-certs, hostPath: {path: /mnt/keys/}}]}"},
		"kubelet-settings":          {`A="--root-dir=/mnt/kubelet --cert-dir '/mnt/my pki'"` + "\nB=--root-dir=/var/lib/kubelet/"},
	})
	want := append(dataDirectories(nil),
		dataDirectory{etcdData, "/mnt/disk/team", ""}, dataDirectory{certificates, "/mnt/keys", ""}, dataDirectory{etcdKeys, "/mnt/keys", ""},
		dataDirectory{kubeletData, "/mnt/kubelet", ""}, dataDirectory{kubeletKeys, "/mnt/my pki", ""})
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// The kubelet writes these files only with a DRA driver or from Kubernetes 1.37 on, so a test on a host can miss them.
func TestTheKubeletsOptionalFilesAreFound(t *testing.T) {
	for _, name := range []string{"dra_health_state", "pods-api/pods-api.sock"} {
		matches := func(pattern string) bool {
			matched, err := path.Match(pattern, name)
			return err == nil && matched
		}
		if !slices.ContainsFunc(kubeletData.patterns, matches) {
			t.Errorf("a reset leaves %s in a moved directory of the kubelet", name)
		}
	}
}

func TestKeysOfAnExternalEtcdStay(t *testing.T) {
	for server, want := range map[string]bool{"127.0.0.1": true, "etcd.example.com": false} {
		got := dataDirectories(sections{"static-pod kube-apiserver": {`spec:
  containers:
  - command:
    - --etcd-servers=https://` + server + `:2379
  volumes: [{name: k8s-certs, hostPath: {path: /mnt/keys}}]`}})
		atDefault := slices.Contains(got, dataDirectory{etcdKeys, etcdKeys.defaultPath, ""})
		if slices.Contains(got, dataDirectory{etcdKeys, "/mnt/keys", ""}) != want || atDefault != want {
			t.Errorf("%s: got %v", server, got)
		}
	}
}

func TestAVariableInTheKubeletsFlagStopsTheReset(t *testing.T) {
	out := sections{"kubelet-settings": {"ExecStart=kubelet --root-dir=${DISK}/kubelet"}}
	got := newSurvey(nil, out).planMoved(dataDirectories(out), nil)
	if !got.blocks() || !strings.Contains(got.problem().Error(), "${DISK}/kubelet, which the reset cannot expand") {
		t.Errorf("got %+v", got)
	}
}

func TestTheMessageCutsNoPath(t *testing.T) {
	m := movedData{cause: strings.Repeat("c", 500), remaining: slices.Repeat([]string{"/a/b"}, 500)}
	if got := m.problem().Error(); !strings.HasSuffix(got, " more") {
		t.Errorf("got %q", got)
	}
	long, tooLong := "/srv"+strings.Repeat("/etcd", 40), "/srv"+strings.Repeat("/etcd", 60)
	for want, paths := range map[string][]string{
		long:            {long},
		"/a and 1 more": {tooLong, "/a"},
		"1 path that is too long for this message": {tooLong},
	} {
		if got := pathList(paths); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func FuzzDataDirectories(f *testing.F) {
	f.Add(movedEtcdPod, "--root-dir=../a//b --cert-dir ''", storedRecords)
	f.Fuzz(func(t *testing.T, pod, settings, records string) {
		out := sections{
			"static-pod etcd": {pod}, "static-pod kube-apiserver": {pod}, "kubelet-settings": {settings}, "data-records": {records},
		}
		for _, directory := range dataDirectories(out) {
			if !path.IsAbs(directory.path) || directory.path != path.Clean(directory.path) {
				t.Errorf("%q is not a clean absolute path", directory.path)
			}
		}
	})
}

func TestMovedDataIsDeletedOnlyWithoutDoubt(t *testing.T) {
	claimed := time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)
	random := rand.New(rand.NewPCG(135, 0))
	sometimes := func() bool { return random.IntN(4) == 0 }
	for range 500 {
		directory, entry := dataDirectory{etcdData, "/mnt/disk", ""}, "/mnt/disk/member"
		if random.IntN(2) == 0 {
			directory.dataKind, entry = certificates, "/mnt/disk/ca.key"
		}
		older, noBirth, newLink, newMount, share := sometimes(), sometimes(), sometimes(), sometimes(), sometimes()
		mounts := []string{"/ ext4 8:1 /", "/mnt/disk ext4 8:2 /"}
		if share {
			mounts[1] = "/mnt/disk nfs4 0:50 /"
		}
		before, born := &baseline{Taken: claimed, FileSystems: mounts}, claimed.Add(time.Hour)
		if newMount {
			before.FileSystems = mounts[:1]
		}
		if older {
			born = claimed.Add(-time.Hour)
		}
		out := sections{
			"file-systems": {strings.Join(mounts, "\n")}, "data " + entry: {entry},
			"place /mnt/disk": {"/mnt/disk"}, "place /mnt/disk/": {"/mnt/disk"},
		}
		if !noBirth {
			out["data-births"] = []string{born.Format(birthLayout) + " 7 " + entry}
		}
		if newLink {
			out["place /mnt/disk/"] = []string{"9000000000.0 /mnt/link", "/mnt/disk"}
		}

		got := newSurvey(before, out).planMoved([]dataDirectory{directory}, []string{"/var/lib/etcd"})
		inDoubt := older || noBirth || share
		ownersKey := older && !noBirth && directory.dataKind == certificates
		if slices.Contains(got.deletable, entry) == inDoubt || got.blocks() != (inDoubt && !ownersKey) {
			t.Fatalf("got %+v for the mounts %q and %q", got, before.FileSystems, out)
		}
		needsDisk := slices.ContainsFunc(got.records, func(r dataRecord) bool { return r.Disk.Target == "/mnt/disk" })
		if (len(got.records) == 0) != ownersKey || needsDisk != (newMount && !ownersKey) {
			t.Fatalf("got the records %+v for the mounts %q and %q", got.records, before.FileSystems, out)
		}
	}
}
