package sshhost

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestAdmissionAndTheHostRefuseTheSameDirectories(t *testing.T) {
	crd, err := os.ReadFile("../../../config/300-hostinventories.yaml")
	if err != nil || !strings.Contains(string(crd), "'"+systemDirectory.String()+"'") {
		t.Errorf("the CRD's rule for HostDirectory is not %s: %v", systemDirectory, err)
	}
}

func TestSystemDirectoriesAreNotEmptied(t *testing.T) {
	b := &baseline{Mounts: []string{"/", "/data", "/var", "/srv/etc", "/mnt/pool"}}
	out := sections{
		"protected": {"/etc", "/disk/opt", "/srv/people/ann"},
		"mount-sources": {`8:1 / /
8:2 / /data
8:2 /system/var /var
8:1 /etc /srv/etc
8:3 / /mnt/pool
8:2 /volumes/a /var/lib/kubelet/pods/a/volume
8:2 /volumes/a /run/containerd/a`},
	}
	for resolved, refused := range map[string]string{
		"/data/volumes": "", "/mnt/pool": "", "/var/lib/longhorn": "", "/srv/people/ann/volumes": "", "/etcetera": "",
		"/": "/", "/usr/share": "/usr/share", "/var/lib": "/var/lib", "/home/ann": "/home/ann",
		"/disk": "/disk/opt", "/srv/people": "/srv/people/ann",
		"/data": "/var", "/data/system/var/lib/dpkg": "/var/lib/dpkg", "/srv/etc/ssh": "/etc/ssh",
	} {
		out["directories"] = []string{resolved, "/opt/other"}
		args, err := b.emptyArgs([]v1alpha1.HostDirectory{"/listed", "/opt/other"}, out)
		want := []string{"empty", resolved, "empty", "/opt/other"}
		if refused != "" {
			want = want[2:]
		}
		if !slices.Equal(args, want) || (err != nil) != (refused != "") || err != nil && !strings.Contains(fmt.Sprint(err), "directory "+refused+";") {
			t.Errorf("%s: %q, %v", resolved, args, err)
		}
	}
}

func TestNothingIsEmptiedThroughANewLink(t *testing.T) {
	out := sections{"directories": {"/data/owner/a", "/data/owner", "/srv/volumes2"}, "new-links": {"/srv/volumes"}}
	args, err := (&baseline{}).emptyArgs([]v1alpha1.HostDirectory{"/srv/volumes/a", "/srv/volumes/", "/srv/volumes2"}, out)
	if !slices.Equal(args, []string{"empty", "/srv/volumes2"}) || !strings.Contains(fmt.Sprint(err), "/srv/volumes/a was not emptied, because the symbolic link /srv/volumes ") {
		t.Errorf("%q, %v", args, err)
	}
}
