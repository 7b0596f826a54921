package sshhost

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

const (
	// finishMovedScript syncs the deletions to disk, because the reset next deletes the files that say where the data was.
	// It then unmounts the kubelet's bind mounts of its directory onto itself. If the host's owner has mounted something
	// below such a mount, umount fails, and the reset's verification reports both mounts.
	finishMovedScript = `for path in "${surveyed[@]}"; do sync -- "${path%/*}/"; done
while IFS= read -r path; do [[ -z $path ]] || umount --no-canonicalize -- "$path" || true; done < <(printf '%s\n' "$self_binds")
`
)

// listData runs a command that ends with dataScript, to list the cluster's data. It starts with the default directories,
// and runs the command again if the host's configuration names other ones.
func (c cleaner) listData(ctx context.Context, command sshconn.Command) (*survey, movedData, error) {
	directories := dataDirectories(nil)
	for range cleanAttempts {
		command.Args = dataArgs(directories)
		out, err := c.run(ctx, command)
		if err != nil {
			return nil, movedData{}, err
		}
		s := newSurvey(c.before, parseSections(out))
		named := dataDirectories(s.out)
		if slices.Equal(named, directories) {
			w := s.planSweep(c.directories())
			return s, s.planMoved(directories, slices.Concat(w.roots, w.scratch)), nil
		}
		directories = named
	}
	return nil, movedData{}, errStale
}

// stop stops Kubernetes, deletes its moved data (see movedData) and the copies of its kubeconfig, and lists the host.
// If moved data remains, stop returns an error and keeps the files that say where it is, so that a retry finds it again.
func (c cleaner) stop(ctx context.Context) (*survey, error) {
	// Record where the data is first, because stopping a unit can remove a link or a mount that leads to it.
	// A failure to record, as on a full disk, must not keep the cluster running.
	records, err := c.recordData(ctx, c.fenced)
	if err != nil {
		c.log("warning: " + err.Error())
	}
	command := c.fenced(sshconn.Command{
		Name: "stop Kubernetes", Script: "stop_kubernetes\n" + bootedScript + networkScript + tracesScript + placesScript + dataScript,
		Vars: map[string]string{"records": records},
	})
	stopped, moved, err := c.listData(ctx, command)
	if err == nil {
		err = c.deleteAdminCopies(ctx, stopped)
	}
	if err == nil && !moved.blocks() && len(moved.deletable)+len(moved.selfBinds) > 0 {
		if err = c.deleteMoved(ctx, stopped, moved); err != nil {
			return nil, err
		}
		stopped, moved, err = c.listData(ctx, command)
		for _, entry := range moved.deletable {
			moved.keep(entry, "they contain a file or a mount that existed before the claim")
		}
	}
	if err != nil || !moved.blocks() {
		return stopped, err
	}
	return nil, c.leaveMoved(ctx, stopped, moved)
}

// deleteMoved deletes the paths in moved.deletable by the same rules as Kubernetes' default directories:
// it unmounts what was mounted during the claim, and keeps the files that existed before the claim.
func (c cleaner) deleteMoved(ctx context.Context, stopped *survey, moved movedData) error {
	c.log("deleting " + summary(moved.deletable))
	w := sweep{roots: moved.deletable, marks: map[string]mark{}}
	s, err := c.list(ctx, sshconn.Command{
		Name: "list the moved data", Script: sweepScript + surveyScript + placesScript,
		Vars: map[string]string{"older": stopped.before.olderPatterns()}, Args: w.args(stopped.before.Mounts),
	})
	if err != nil {
		return err
	}
	for _, older := range s.before.older(parseBirths(s.out["older"])) {
		w.spare(older)
	}
	vars := freshVars(stopped, s)
	vars["self_binds"] = strings.Join(moved.selfBinds, "\n")
	_, err = c.run(ctx, c.fenced(sshconn.Command{
		Name: "delete the moved data", Script: freshScript + sweepScript + purgeScript + finishMovedScript,
		Vars: vars, Args: w.args(s.before.Mounts),
	}))
	return err
}

// leaveMoved handles moved data that the reset cannot delete. It disconnects the host from the cluster's network, and
// returns the error that quarantines the host. It also unmounts the pods' volumes, so that the host's owner does not
// delete their content when removing the remaining paths by hand.
func (c cleaner) leaveMoved(ctx context.Context, stopped *survey, moved movedData) error {
	var volumes sweep
	for _, entry := range moved.remaining {
		c.log("remains: " + escape(entry))
		if path.Base(path.Dir(entry)) == "pods" || path.Base(entry) == "kubernetes.io" {
			volumes.roots = append(volumes.roots, entry)
		}
	}
	command := c.unplugCommand(stopped)
	// Undoing the journal removes the cluster's users, open ports and virtual IP. The files that the journal lists can
	// say where the cluster's data is, so these files and the journal itself are kept for a retry.
	command.Name, command.Vars["keep_journal"] = "end the cluster's access", "true"
	command.Script += sweepScript + undoScript
	command.Args = slices.Concat(command.Args, volumes.args(stopped.before.Mounts))
	_, err := c.run(ctx, c.fenced(command))
	if err == nil && slices.ContainsFunc(stopped.entries, func(e entry) bool { return isKeyFile(e.path) }) {
		err = c.revokeKeys(ctx, stopped)
	}
	return cmp.Or(err, moved.problem())
}

// revokeKeys restores or deletes the files of SSH keys that the journal lists, and no other files.
// It runs last, because it can fail on a full disk.
func (c cleaner) revokeKeys(ctx context.Context, stopped *survey) error {
	s, err := c.list(ctx, sshconn.Command{Name: "list the SSH keys", Script: describeScript + versionsScript + placesScript})
	if err != nil {
		return err
	}
	vars := freshVars(stopped, s)
	vars["originals_dir"], vars["keep_journal"] = c.originals, "true"
	for _, e := range s.entries {
		if isKeyFile(e.path) {
			s.planUndo(e, sweep{}).addTo(vars, e.number)
		}
	}
	_, err = c.run(ctx, c.fenced(sshconn.Command{Name: "revoke the SSH keys", Script: freshScript + describeScript + undoScript, Vars: vars}))
	return err
}

// findData lists the cluster's data without changing the host.
func (c cleaner) findData(ctx context.Context) (*survey, movedData, error) {
	return c.listData(ctx, sshconn.Command{Name: "find the cluster's data", Script: placesScript + dataScript, Vars: c.vars()})
}
