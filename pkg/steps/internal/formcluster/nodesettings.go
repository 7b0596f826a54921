package formcluster

import (
	"cmp"
	"context"
	"encoding/json"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

// pathsScript takes an operator of test and a path for each path, and prints the index of the first that fails.
const pathsScript = `n=0; while (($# > 0)) && test "$1" "$2"; do shift 2; n=$((n + 1)); done; (($# == 0)) || echo "$n"`

var pathTests = map[string]string{"File": "-f", "Directory": "-d", "Socket": "-S", "CharDevice": "-c", "BlockDevice": "-b"}

// checkPaths finds a path that the patches name and a node lacks. kubeadm would wait four minutes, and not name it.
func (p *provisioner) checkPaths(ctx context.Context, n *node) error {
	paths := p.cluster.Paths(n.Name, n.index == 0, !n.isWorker())
	if len(paths) == 0 {
		return nil
	}
	command := sshconn.Command{Name: "find the paths of the kubeadmPatches", Script: pathsScript}
	for _, path := range paths {
		command.Args = append(command.Args, cmp.Or(pathTests[path.Type], "-e"), path.Path)
	}
	out, err := n.shell.Run(ctx, command)
	if err != nil || out == "" {
		return err
	}
	i, err := strconv.ParseUint(strings.TrimSpace(out), 10, 16)
	if err != nil || int(i) >= len(paths) {
		return step.InfraError("%s: unexpected output: %s", command.Name, quote(out))
	}
	problem, advice := "does not exist", "create it on each host that can get this role"
	if paths[i].Type != "" {
		problem += " as a " + paths[i].Type
	}
	if n.pod != "" {
		advice = "add it to template.pod.files"
	}
	return step.UserError("kubeadmPatches: %s names %s, which %s; %s, or correct the patch", paths[i].Field, paths[i].Path, problem, advice)
}

// labelNodes sets the labels of the nodes' settings.
func (p *provisioner) labelNodes(ctx context.Context) error {
	for _, n := range p.nodes {
		labels := p.cluster.Labels(n.Name)
		if len(labels) == 0 {
			continue
		}
		patch, err := json.Marshal(metav1.PartialObjectMetadata{Labels: labels})
		if err == nil {
			err = p.poll(ctx, func(ctx context.Context) error {
				return p.api.Patch(types.MergePatchType).AbsPath(nodesPath, n.Name).Body(patch).Do(ctx).Error()
			})
		}
		if err != nil {
			return p.hostError(n, err)
		}
	}
	return nil
}
