package hostfiles

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
)

// These are spelled out because the releases' values must stay valid.
const (
	StateDir  = "/var/lib/guestcluster"
	claimFile = StateDir + "/claim"
	// InstallDirs are recorded with all entries, and DataDirs to a depth of two.
	InstallDirs = "/etc /home /opt /usr/libexec /usr/local /var/lib/longhorn"
	DataDirs    = "/var/lib/{cni,containerd,etcd,kubelet} /var/log/{containers,pods} /srv/etcd"

	listChanges = `entry=(-type d,f,l -printf '%y\0%m\0%u\0%p\0%l\0')
find ` + StateDir + ` "${entry[@]}"
for d in ` + InstallDirs + `; do [ ! -e $d ] || find $d -xdev -cnewer ` + claimFile + ` "${entry[@]}"; done
for d in ` + DataDirs + `; do [ ! -e $d ] || find $d -xdev -maxdepth 2 -ignore_readdir_race "${entry[@]}"; done`
	fieldsPerEntry = 5
)

// Only the birth times of a baseline show that a rotated log is the owner's.
const (
	// CreateLog runs before the claim, and RotateLog during it.
	CreateLog = "install -D -m 644 /dev/null /var/log/containers/app/app.log"
	RotateLog = "mv /var/log/containers/app/app.log{,.1} && install -m 644 /dev/null /var/log/containers/app/app.log"
	// RemoveRotatedLog fails if the reset has deleted that log.
	RemoveRotatedLog = "rm /var/log/containers/app/app.log.1"
)

// withContent are the prefixes of the files whose content is recorded. Others may be large or hold credentials.
var withContent = []string{claimFile, StateDir + "/baseline", StateDir + "/journal/", "/etc/systemd/", "/etc/owner", "/home/owner/"}

// Recording is a host in the middle of a claim.
type Recording struct {
	// Host is the number of the test host.
	Host int `json:"host"`
	// Owner is the script that prepared the new host before the claim.
	Owner string             `json:"owner"`
	Claim v1alpha1.HostClaim `json:"claim"`
	// State is the Host's state ConfigMap.
	State corev1.ConfigMap `json:"state"`
	// Files begin with the claim, the baseline and the journal. The rest has changed since the claim.
	Files []File `json:"files"`
}

// File is an entry of the host's file system.
type File struct {
	Path string `json:"path"`
	// Type is d, f or l, as find prints it.
	Type    string `json:"type"`
	Mode    string `json:"mode"`
	User    string `json:"user"`
	Link    string `json:"link,omitempty"`
	Content string `json:"content,omitempty"`
}

// Save adds the files of a claimed host, and writes the recording as JSON.
func (r Recording) Save(ctx context.Context, host hosts.Host, path string) (err error) {
	r.Host = host.Number
	r.State.ManagedFields, r.State.ResourceVersion = nil, ""
	if r.Files, err = readFiles(ctx, host); err != nil {
		return err
	}
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, append(text, '\n'), 0o644)
}

func readFiles(ctx context.Context, host hosts.Host) ([]File, error) {
	out, err := host.Run(ctx, "set -e\n"+listChanges)
	if err != nil {
		return nil, err
	}
	fields := strings.Split(strings.TrimSuffix(out, "\x00"), "\x00")
	if len(fields)%fieldsPerEntry != 0 {
		return nil, fmt.Errorf("the listing of %s is incomplete: %q", host.Name(), out)
	}
	var files []File
	for entry := range slices.Chunk(fields, fieldsPerEntry) {
		f := File{Type: entry[0], Mode: entry[1], User: entry[2], Path: entry[3], Link: entry[4]}
		if f.Type == "f" && slices.ContainsFunc(withContent, func(prefix string) bool { return strings.HasPrefix(f.Path, prefix) }) {
			if f.Content, err = host.Run(ctx, "cat "+strconv.Quote(f.Path)); err != nil {
				return nil, err
			}
		}
		files = append(files, f)
	}
	return files, nil
}
