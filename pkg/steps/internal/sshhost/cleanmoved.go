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
	// The files that name these directories are deleted next, so the deletion must first be on disk.
	// A mount below the kubelet's own is the owner's. umount then fails, and verification reports both.
	finishMovedScript = `for path in "${surveyed[@]}"; do sync -- "${path%/*}/"; done
while IFS= read -r path; do [[ -z $path ]] || umount --no-canonicalize -- "$path" || true; done < <(printf '%s\n' "$self_binds")
`
)

// listData runs a command that ends with dataScript, and repeats it if the host names other than the default directories.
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

// stop stops Kubernetes, deletes its moved data and the copies of its kubeconfig, and lists the host.
// If such data remains, it deletes no further file, so that a retry finds that data again.
func (c cleaner) stop(ctx context.Context) (*survey, error) {
	// A unit that stops can take a link or a mount with it. A full disk must not keep the cluster running.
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

// deleteMoved cleans the entries as the reset cleans Kubernetes' own paths: it unmounts what is new, and spares what is older.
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

// leaveMoved takes the host out of the cluster's network, and returns the problem that quarantines it.
// It unmounts the pods' volumes, because the owner's rm would otherwise delete their content.
func (c cleaner) leaveMoved(ctx context.Context, stopped *survey, moved movedData) error {
	var volumes sweep
	for _, entry := range moved.remaining {
		c.log("remains: " + escape(entry))
		if path.Base(path.Dir(entry)) == "pods" || path.Base(entry) == "kubernetes.io" {
			volumes.roots = append(volumes.roots, entry)
		}
	}
	command := c.unplugCommand(stopped)
	// Undoing the journal ends the cluster's users, open ports and virtual IP. Its files can lead
	// to the cluster's data, so they and the journal itself wait for a retry.
	command.Name, command.Vars["keep_journal"] = "end the cluster's access", "true"
	command.Script += sweepScript + undoScript
	command.Args = slices.Concat(command.Args, volumes.args(stopped.before.Mounts))
	_, err := c.run(ctx, c.fenced(command))
	if err == nil && slices.ContainsFunc(stopped.entries, func(e entry) bool { return isKeyFile(e.path) }) {
		err = c.revokeKeys(ctx, stopped)
	}
	return cmp.Or(err, moved.problem())
}

// revokeKeys undoes only the journal's files of SSH keys. That needs free disk space, so it follows all else.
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

// findData changes nothing.
func (c cleaner) findData(ctx context.Context) (*survey, movedData, error) {
	return c.listData(ctx, sshconn.Command{Name: "find the cluster's data", Script: placesScript + dataScript, Vars: c.vars()})
}
