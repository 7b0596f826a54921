// Package taskrun reads the Tekton objects around a step of the Tasks for CI. Tekton's own types would double the
// size of the image, so it declares the few fields that it needs.
package taskrun

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/steps/kube"
)

// adviceTimeout limits a read that the step can do without.
const adviceTimeout = 2 * time.Second

var tektonV1 = schema.GroupVersion{Group: "tekton.dev", Version: "v1"}

type named struct {
	Name string `json:"name"`
}

// child is a TaskRun, or another kind of run that a PipelineRun creates.
type child struct {
	Spec struct {
		Params []named `json:"params"`
	} `json:"spec"`
	Status struct {
		Conditions []struct {
			Type   string                 `json:"type"`
			Status metav1.ConditionStatus `json:"status"`
		} `json:"conditions"`
		Results []struct {
			Name  string          `json:"name"`
			Value json.RawMessage `json:"value"`
		} `json:"results"`
		// TaskSpec is the resolved Task.
		TaskSpec struct {
			Params []named `json:"params"`
			Steps  []struct {
				Command []string `json:"command"`
				Args    []string `json:"args"`
			} `json:"steps"`
		} `json:"taskSpec"`
	} `json:"status"`
}

// Client reads the runs of one namespace.
type Client struct {
	Config    *rest.Config
	Namespace string
}

func get[T child | pipelineRun | attempts](ctx context.Context, c Client, resource schema.GroupVersionResource, name string) (*T, error) {
	objects, err := kube.NewObjects[T](c.Config, resource, c.Namespace)
	if err != nil {
		return nil, err
	}
	return objects.Get(ctx, name)
}

// WarnOfUnknownParams prints the params of a TaskRun that its Task does not declare, and that Tekton drops in silence.
// It prints nothing if it cannot read the TaskRun.
func (c Client) WarnOfUnknownParams(ctx context.Context, taskRun string, progress io.Writer) {
	if c.Config == nil || taskRun == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()
	run, err := get[child](ctx, c, tektonV1.WithResource("taskruns"), taskRun)
	if err != nil || len(run.Status.TaskSpec.Params) == 0 {
		return
	}
	var known []string
	for _, param := range run.Status.TaskSpec.Params {
		known = append(known, param.Name)
	}
	for _, param := range run.Spec.Params {
		if !slices.Contains(known, param.Name) {
			fmt.Fprintf(progress, "warning: param %s is unknown and has no effect: valid params are %s\n",
				param.Name, strings.Join(known, ", "))
		}
	}
}
