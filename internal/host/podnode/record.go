package podnode

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/podrecord"
	"opdev.io/guestcluster/internal/host/podjob"
)

// Record returns the manifest of the ConfigMap in which a cluster says how it was built.
func Record(job *podjob.Job) (string, error) {
	record := podrecord.Record{Template: job.Template, Mirrors: job.Mirrors}
	for _, name := range names(&job.Template) {
		for _, f := range Files(job, name) {
			record.Files = append(record.Files, podrecord.File{Node: name, Path: f.Path, SHA256: fmt.Sprintf("%x", sha256.Sum256(f.Data))})
		}
	}
	text, err := json.Marshal(record)
	if err != nil {
		return "", err
	}
	if len(text) > corev1.MaxSecretSize-len(podrecord.Key) { // the limit of ConfigMaps too
		return "", fmt.Errorf("files: the list of the %d files on all nodes does not fit in a ConfigMap; use fewer, or give them only to the nodes that need them", len(record.Files))
	}
	manifest, err := json.Marshal(corev1.ConfigMap{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"},
		ObjectMeta: metav1.ObjectMeta{Namespace: podrecord.Namespace, Name: podrecord.Name},
		Data:       map[string]string{podrecord.Key: string(text)},
	})
	return string(manifest), err
}
