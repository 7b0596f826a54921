package sshhost

import (
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// storedRecords has every kind and field that hosts have stored. Never change these lines.
const storedRecords = `
{"kind":"etcd-data","path":"/var/lib/etcd","disk":{"mountPoint":"/var/lib/etcd","type":"ext4","root":"/","id":"first"}}
{"kind":"etcd-data","path":"/srv/wal","part":"member/wal/"}
{"kind":"etcd-wal","path":"/srv/log"}
{"kind":"etcd-keys","path":"/srv/pki"}
{"kind":"certificates","path":"/srv/pki"}
{"kind":"kubeconfigs","path":"/srv/\\xff"}
{"kind":"kubelet-data","path":"/srv/kubelet"}
{"kind":"kubelet-keys","path":"/srv/kubelet/pki"}
{"kind":"containerd-data","path":"/srv/containerd"}
{"kind":"admin-key","sha256":"2c70e12b7a0646f92279f427c7b38e7334d8e5389cff167a1dc30e73f826b683"}
`

func TestStoredRecordsAreRead(t *testing.T) {
	out := sections{"data-records": {`{"kind":"etcd-data","path":"/cut` + storedRecords + `{"kind":"unknown","path":"/srv"}`}}
	want := append(dataDirectories(nil), []dataDirectory{
		{etcdData, "/srv/wal", "member/wal/"}, {etcdLog, "/srv/log", ""}, {etcdKeys, "/srv/pki", ""}, {certificates, "/srv/pki", ""},
		{kubeconfigs, "/srv/\xff", ""}, {kubeletData, "/srv/kubelet", ""}, {kubeletKeys, "/srv/kubelet/pki", ""},
		{containerdData, "/srv/containerd", ""},
	}...)
	if got := dataDirectories(out); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if key, _ := onlyKey(adminKubeconfig); !slices.Equal(adminKeys(out), []dataRecord{key}) {
		t.Errorf("got the keys %v, want %v", adminKeys(out), key)
	}
}

func TestARecordedDiskMustBeMounted(t *testing.T) {
	for name, tt := range map[string]struct {
		mount, uuid string
		missing     bool
	}{
		"it has another device number": {mount: "/var/lib/etcd ext4 8:33 /", uuid: "first"},
		"its UUID is unknown":          {mount: "/var/lib/etcd ext4 8:33 /"},
		"it is not mounted":            {missing: true},
		"it is mounted elsewhere":      {mount: "/var/lib ext4 8:33 /", uuid: "first", missing: true},
		"another disk is mounted":      {mount: "/var/lib/etcd ext4 8:33 /", uuid: "second", missing: true},
		"another directory is mounted": {mount: "/var/lib/etcd ext4 8:33 /empty", uuid: "first", missing: true},
	} {
		out := sections{"data-records": {storedRecords}, "file-systems": {"/ ext4 8:1 /", tt.mount}}
		if tt.uuid != "" {
			out["uuids"] = []string{"8 21 /dev/disk/by-uuid/" + tt.uuid}
		}
		if got := newSurvey(nil, out).planMoved(nil, nil); got.blocks() != tt.missing {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestRecordsNeedNoNewMount(t *testing.T) {
	const root, wal = "/ ext4 8:1 /\n", "member/wal/0000000000000000-0000000000000000.wal"
	for name, tt := range map[string]struct{ before, added, want string }{
		"the default layout":              {},
		"a disk from before the claim":    {before: "/var/lib/etcd xfs 8:17 /\n"},
		"two mounts of itself":            {added: strings.Repeat("/var/lib/etcd/member ext4 8:1 /var/lib/etcd/member\n", 2)},
		"memory":                          {added: "/var/lib/etcd tmpfs 0:9 /", want: `"path":"/var/lib/etcd"`},
		"a directory of the root disk":    {added: "/var/lib/etcd ext4 8:1 /srv/etcd", want: `"path":"/srv/etcd"`},
		"a directory for the log":         {added: "/var/lib/etcd/member/wal ext4 8:1 /srv/wal", want: `"path":"/srv/wal","part":"member/wal/"`},
		"a disk with a read-only sysroot": {"/sysroot xfs 8:17 /\n/var xfs 8:17 /os/var\n", "/var/lib/etcd xfs 8:17 /os/var/a", `"path":"/var/a"`},
		"a new disk": {
			added: "/var/lib/etcd xfs 8:17 /",
			want:  `"path":"/var/lib/etcd","disk":{"mountPoint":"/var/lib/etcd","type":"xfs","root":"/"}`,
		},
		"a disk of which only another part was mounted": {
			before: "/var/lib/kubelet xfs 8:17 /kubelet\n", added: "/var/lib/etcd xfs 8:17 /",
			want: `"path":"/var/lib/etcd","disk":{"mountPoint":"/var/lib/etcd","type":"xfs","root":"/"}`,
		},
	} {
		claimed, entry := time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC), "/var/lib/etcd/"+wal
		out := sections{
			"file-systems": {root + tt.before + tt.added}, "place /var/lib/etcd": {"/var/lib/etcd"},
			"data /var/lib/etcd/" + patterns("member/wal/HEX16-HEX16.wal*")[0]: {entry}, "place " + path.Dir(entry) + "/": {path.Dir(entry)},
			"data-births": {claimed.Add(time.Hour).Format(birthLayout) + " 7 " + entry},
		}
		before := &baseline{Taken: claimed, FileSystems: fileSystems(sections{"file-systems": {root + tt.before}})}
		s := newSurvey(before, out)
		moved := s.planMoved(dataDirectories(nil), []string{"/var/lib/etcd", "/var/lib/kubelet"})
		if tt.want != "" {
			tt.want = `{"kind":"etcd-data",` + tt.want + "}\n"
		}
		if diff := cmp.Diff(tt.want, s.newRecords(moved)); diff != "" || moved.blocks() {
			t.Errorf("%s: got %+v, and the records (-want +got):\n%s", name, moved, diff)
		}
		if out["data-records"] = []string{tt.want}; s.newRecords(moved) != "" {
			t.Errorf("%s: the record is written twice", name)
		}
	}
}
