package podnode

import (
	"fmt"
	"strings"

	"opdev.io/guestcluster/internal/host/podjob"
)

// Warnings returns what a valid job's patches probably do not intend. Each starts with the name of the field.
func Warnings(job *podjob.Job) []string {
	c, err := Cluster(job, "")
	if err != nil {
		return nil
	}
	warnings := c.JoinWarnings("move each worker's patch to template.pod.nodes")
	for node, name := range names(&job.Template) {
		if _, ignored := Reserved(job, c, node); len(ignored) > 0 {
			return append(warnings, fmt.Sprintf("kubeadmPatches: the system reservation %.80s has no effect on node %s, because it would leave too little for pods; "+
				"set the node's size with template.memory and template.cores", strings.Join(ignored, ","), name))
		}
	}
	return warnings
}
