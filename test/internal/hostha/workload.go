package hostha

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/yaml"

	"opdev.io/guestcluster/test/rigtest"
)

// runWorkload runs the commands of examples/workload-pipeline.yaml with the leased kubeconfig.
func (s *Scenario) runWorkload(ctx context.Context) error {
	example, err := os.ReadFile(filepath.Join(s.Rig.Root, "examples", "workload-pipeline.yaml"))
	if err != nil {
		return err
	}
	var workload corev1.ConfigMap
	if err := yaml.NewYAMLToJSONDecoder(bytes.NewReader(example)).Decode(&workload); err != nil {
		return err
	}
	kubeconfig := s.Pool.Lab.State.Path("hosts", s.Pool.Namespace+".kubeconfig")
	if err := os.WriteFile(kubeconfig, s.cluster.Kubeconfig, 0o600); err != nil {
		return err
	}
	defer os.Remove(kubeconfig)
	var out string
	for _, command := range []string{
		"create --filename=-",
		"rollout status deployment/web --timeout=5m",
		"wait job/client --for=condition=Complete --timeout=5m",
		"logs job/client",
	} {
		args := append([]string{"kubectl", "--kubeconfig=" + kubeconfig, "--namespace=example-workload"}, strings.Fields(command)...)
		if out, err = s.Rig.Exec(ctx, workload.Data["workload.yaml"], args...); err != nil {
			return err
		}
	}
	for line := range strings.SplitSeq(out, "\n") {
		if strings.HasPrefix(line, rigtest.WorkloadService+" answered from nodes") {
			s.Log(line)
			return nil
		}
	}
	return fmt.Errorf("the workload's client logged %q", out)
}
