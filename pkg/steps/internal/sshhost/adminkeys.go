package sshhost

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"slices"

	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/internal/base/yamllimit"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// adminKeyKind is the kind of a dataRecord for the client key in admin.conf or super-admin.conf.
const adminKeyKind = "admin-key"

const (
	// Unlike find, a shell pattern does not access the entries of /home, each of which can be a network share.
	listHomesScript = `section homes; [[ -L /home ]] || printf '%s\0' /home/*`
	// has_link checks the components of a path from the root down, so that the script never follows a symbolic link.
	readKubeconfigsScript = `has_link() { [[ $1 ]] && { has_link "${1%/*}" || [[ -L $1 ]]; }; }
for path; do
  if has_link "$path" || [[ ! -f $path || ! -r $path ]]; then continue; fi
  section "kubeconfig $path"; describe "$path"; print_content "$path"
done
`
	// The script first checks that the user has replaced neither ~/.kube nor the file since the file was read.
	deleteKubeconfigScript = `cd -P -- "${1%/*}" && [[ $PWD == "${1%/*}" && $(describe config) == "$2" ]] || exit "$exit_stale"
rm -- config
sync .
`
)

// onlyKey returns the record for a kubeconfig that has a single user, with a client key.
func onlyKey(kubeconfig string) (dataRecord, bool) {
	if yamllimit.Check([]byte(kubeconfig)) != nil {
		return dataRecord{}, false
	}
	config, err := clientcmd.Load([]byte(kubeconfig))
	if err != nil || len(config.AuthInfos) != 1 {
		return dataRecord{}, false
	}
	var key []byte
	for _, user := range config.AuthInfos {
		key = user.ClientKeyData
	}
	return dataRecord{Kind: adminKeyKind, SHA256: fmt.Sprintf("%x", sha256.Sum256(key))}, len(key) > 0
}

// adminKeys returns the hashes of the administrator's current and recorded keys, from the output of scripts/data.sh.
// Renewing the certificates replaces the keys in /etc/kubernetes, but the earlier keys still give access to the cluster.
func adminKeys(out sections) []dataRecord {
	keys := slices.DeleteFunc(parseRecords(out), func(r dataRecord) bool { return r.Kind != adminKeyKind })
	for _, name := range []string{"admin.conf", "super-admin.conf"} {
		if key, ok := onlyKey(out.text(name)); ok {
			keys = append(keys, key)
		}
	}
	return keys
}

// isLocal reports whether a path is neither on a network share nor below an autofs mount, where an access can hang.
func (t mountTable) isLocal(name string) bool {
	holder, shared := t.share(name)
	return !shared && holder.fsType != "autofs"
}

// homeKubeconfigs returns the path of .kube/config in each user's home and in each of otherHomes. It leaves out paths
// that are not local, and files that the journal lists, which the reset restores or deletes anyway.
func (s *survey) homeKubeconfigs(otherHomes []string) (paths []string) {
	for _, home := range slices.Concat(s.out.lines("homes"), otherHomes) {
		name := path.Join("/", home, ".kube/config")
		inJournal := slices.ContainsFunc(s.entries, func(e entry) bool { return e.resolved() == name })
		if s.mounts.isLocal(name) && !inJournal && !slices.Contains(paths, name) {
			paths = append(paths, name)
		}
	}
	return paths
}

// deleteAdminCopies deletes each ~/.kube/config whose only user has a client key of the cluster's administrator.
func (c cleaner) deleteAdminCopies(ctx context.Context, stopped *survey) error {
	keys := adminKeys(stopped.out)
	if len(keys) == 0 {
		return nil
	}
	// A command can copy the kubeconfig to the home of a user who does not exist, or who is not in /etc/passwd.
	var otherHomes []string
	if stopped.mounts.isLocal("/home") {
		listing, err := c.list(ctx, sshconn.Command{Name: "list /home", Script: listHomesScript})
		if err != nil {
			return err
		}
		otherHomes = listing.out["homes"]
	}
	paths := stopped.homeKubeconfigs(otherHomes)
	out, err := c.run(ctx, c.fenced(sshconn.Command{
		Name: "read the users' kubeconfigs", Script: describeScript + readKubeconfigsScript, Args: paths,
	}))
	if err != nil {
		return err
	}
	files := parseSections(out)
	for _, name := range paths {
		file := parseVersion(files["kubeconfig "+name])
		if key, ok := onlyKey(file.text); !ok || !slices.Contains(keys, key) {
			continue
		}
		c.log("deleting " + escape(name) + ", a copy of the administrator's kubeconfig")
		_, err := c.run(ctx, c.fenced(sshconn.Command{
			Name: "delete " + escape(name), Script: describeScript + deleteKubeconfigScript, Args: []string{name, file.description},
		}))
		if err != nil {
			return err
		}
	}
	return nil
}
