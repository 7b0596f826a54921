package sshhost

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

const (
	// recordFile says where a cluster's data is, even after the static pods, flags, links and mounts that led there are gone.
	// A reset deletes the file once the data is deleted, and before it unmounts a disk that the file names.
	recordFile = "/var/lib/guestcluster/journal/data"
	// recordTimeout limits the writing of recordFile, which delays both a provisioning's failure and the stop of a cluster.
	recordTimeout = 30 * time.Second
	notRecorded   = "the journal does not record where the cluster's data is: %w"

	// The first line break ends a line that a power cut or a full disk has left incomplete.
	writeRecordsScript  = `printf '\n%s' "$records" >>"$journal_dir/data"; sync -- "$journal_dir"/{data,}`
	deleteRecordsScript = `if exists "$journal_dir/data"; then rm -f -- "$journal_dir/data"; sync -- "$journal_dir"; fi` + "\n"
)

// dataRecord is a line of recordFile, in JSON. Later releases must read it. Its paths are escaped.
type dataRecord struct {
	// Kind is the name of a dataKind, or adminKeyKind.
	Kind string `json:"kind"`
	// Path and Part are those of a dataDirectory.
	Path string `json:"path,omitempty"`
	Part string `json:"part,omitempty"`
	// Disk is set if the data is on a file system that was not mounted at the claim.
	Disk recordedDisk `json:"disk,omitzero"`
	// SHA256 is the hash of an administrator's key.
	SHA256 string `json:"sha256,omitempty"`
}

type recordedDisk struct {
	Target string `json:"mountPoint"`
	Type   string `json:"type"`
	Root   string `json:"root"`
	ID     string `json:"id,omitempty"`
}

// parseRecords reads the output of scripts/data.sh, and leaves out incomplete lines.
func parseRecords(out sections) (records []dataRecord) {
	for _, line := range out.lines("data-records") {
		var record dataRecord
		if json.Unmarshal([]byte(line), &record) == nil {
			records = append(records, record)
		}
	}
	return records
}

// newRecords returns the lines that recordFile lacks.
func (s *survey) newRecords(moved movedData) string {
	var lines strings.Builder
	known := parseRecords(s.out)
	for _, record := range slices.Concat(moved.records, adminKeys(s.out)) {
		if !slices.Contains(known, record) {
			known = append(known, record)
			_ = json.NewEncoder(&lines).Encode(record) // Strings cannot fail.
		}
	}
	return lines.String()
}

// missingDisk returns the mount point of a recorded disk that is not mounted there.
func (s *survey) missingDisk() (string, bool) {
	for _, record := range parseRecords(s.out) {
		disk := record.Disk
		recorded := mount{target: unescape(disk.Target), fsType: disk.Type, root: unescape(disk.Root), id: disk.ID}
		now := s.mounts.holder(recorded.target)
		if disk.Target != "" && (now.target != recorded.target || now.replaces(recorded, false)) {
			return recorded.target, true
		}
	}
	return "", false
}

// RecordData writes to the journal where the cluster has moved its data, and the hashes of its administrator's keys.
// Callers only warn of a failure, because the cluster works without the record, and a reset tries again.
func (h *Host) RecordData(ctx context.Context, store *Store) error {
	text, err := store.get(ctx, h.target, hostjob.BaselineKey)
	if err != nil {
		return fmt.Errorf(notRecorded, err)
	}
	c := cleaner{run: h.Run, before: parseBaseline(text, *h.target.Claim)}
	_, err = c.recordData(ctx, func(command sshconn.Command) sshconn.Command { return fenced(command, command.Name) })
	return err
}

// recordData appends the missing lines to recordFile. It returns these lines even if it cannot write them.
func (c cleaner) recordData(ctx context.Context, fence func(sshconn.Command) sshconn.Command) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	s, moved, err := c.findData(ctx)
	if err != nil {
		return "", fmt.Errorf(notRecorded, err)
	}
	records := s.newRecords(moved)
	if records == "" {
		return "", nil
	}
	write := sshconn.Command{Name: "write " + recordFile, Script: writeRecordsScript, Vars: map[string]string{"records": records}}
	if _, err := c.run(ctx, fence(write)); err != nil {
		return records, fmt.Errorf(notRecorded, err)
	}
	return records, nil
}
