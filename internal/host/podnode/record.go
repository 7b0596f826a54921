package podnode

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/podrecord"
	"opdev.io/guestcluster/internal/host/podjob"
)

// maxRecord is the room in a ConfigMap, which has the limit of a Secret.
const maxRecord = corev1.MaxSecretSize - len(podrecord.Key)

var errTooManyFiles = errors.New("files: the list of the files on all nodes does not fit in a ConfigMap; use fewer, or give them only to the nodes that need them")

// Record returns the manifest of the ConfigMap in which a cluster says how it was built.
func Record(job *podjob.Job) (string, error) {
	record := podrecord.Record{Template: job.Template, Mirrors: job.Mirrors}
	digests := map[podrecord.File]string{}
	for _, f := range job.Files {
		digests[podrecord.File{Node: f.Node, Path: f.Path}] = fmt.Sprintf("%x", sha256.Sum256(f.Data))
	}
	for _, name := range names(&job.Template) {
		for _, f := range Files(job, name) {
			record.Files = append(record.Files, podrecord.File{Node: name, Path: f.Path, SHA256: digests[podrecord.File{Node: f.Node, Path: f.Path}]})
		}
		if len(record.Files) > maxRecord/sha256.Size { // before the list fills the controller's memory
			return "", errTooManyFiles
		}
	}
	text, err := json.Marshal(record)
	if err != nil {
		return "", err
	}
	if len(text) > maxRecord {
		return "", errTooManyFiles
	}
	manifest, err := json.Marshal(corev1.ConfigMap{
		APIVersion: "v1", Kind: "ConfigMap",
		Namespace: podrecord.Namespace, Name: podrecord.Name,
		Data: map[string]string{podrecord.Key: string(text)},
	})
	return string(manifest), err
}
