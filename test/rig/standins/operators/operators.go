// Package operators creates the objects by which KubeVirt, CDI and HyperShift show that they run.
package operators

import (
	"context"
	_ "embed"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"
)

var (
	//go:embed cdi.yaml
	cdi string
	//go:embed kubevirt.yaml
	kubeVirt string
	//go:embed hypershift.yaml
	hyperShift string
)

// Simulated says which operators are simulated besides CDI.
type Simulated struct {
	KubeVirt, HyperShift bool
	// Pause is the image of a pod that only sleeps.
	Pause string
}

// Install applies the objects, and repeats that until it succeeds or ctx ends.
func (s Simulated) Install(ctx context.Context, client dynamic.Interface) {
	manifests := []string{cdi}
	if s.KubeVirt {
		manifests = append(manifests, kubeVirt)
	}
	if s.HyperShift {
		manifests = append(manifests, strings.ReplaceAll(hyperShift, "PAUSE_IMAGE", s.Pause))
	}
	const separator = "\n---\n"
	for text := range strings.SplitSeq(strings.Join(manifests, separator), separator) {
		// A new kind is not served at once.
		_ = wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
			err := apply(ctx, client, text)
			if err != nil {
				fmt.Println(time.Now().Format(time.TimeOnly), "install an operator's object:", err)
			}
			return err == nil, nil
		})
	}
}

func apply(ctx context.Context, client dynamic.Interface, text string) error {
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), object); err != nil {
		return err
	}
	resource, _ := meta.UnsafeGuessKindToResource(object.GroupVersionKind())
	_, err := client.Resource(resource).Namespace(object.GetNamespace()).Apply(ctx, object.GetName(), object, metav1.ApplyOptions{FieldManager: "rig-standins", Force: true})
	return err
}
