package podnode

import (
	"fmt"
	"regexp"

	"opdev.io/guestcluster/internal/host/podjob"
)

var reservesSize = regexp.MustCompile(`(^|,)(cpu|memory)=`)

// Warnings returns what a valid job's patches probably do not intend. Each starts with the name of the field.
func Warnings(job *podjob.Job) []string {
	c, err := Cluster(job, "")
	if err != nil {
		return nil
	}
	warnings := c.JoinWarnings("move each worker's patch to template.pod.nodes")
	for node, name := range names(&job.Template) {
		if reserved := c.SystemReserved(name, node > 0); reservesSize.MatchString(reserved) {
			return append(warnings, fmt.Sprintf("kubeadmPatches: node %s subtracts the system reservation %.80s from the size of the whole machine, "+
				"so it may offer more than it has; set template.memory and template.cores instead", name, reserved))
		}
	}
	return warnings
}
