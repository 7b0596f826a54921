package podnode

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The cgroups are plain folders.
func TestRescueThawsOnlyBelowItsContainer(t *testing.T) {
	spec, _ := RescueSpec(nodeWith("containerd://"+ownID, running))
	command := spec.Containers[0].Command
	for _, pattern := range []string{"ID", "cri-containerd-ID.scope", "pod.slice:cri-containerd:ID", "crio-ID", "crio-ID.scope"} {
		t.Run(pattern, func(t *testing.T) {
			t.Parallel()
			root, own := t.TempDir(), "pod/"+strings.Replace(pattern, "ID", ownID, 1)
			state := func(cgroup string) string { return filepath.Join(root, "freezer", cgroup, "freezer.state") }
			below := []string{own + "/.a b", own + "/kubelet", own + "/kubelet/pod/guest"}
			others := []string{"pod", own, "pod/crio-conmon-" + ownID + ".scope/child", "pod/" + strings.Repeat("b", 64) + "/guest"}
			for _, cgroup := range append(below, others...) {
				if err := os.MkdirAll(filepath.Dir(state(cgroup)), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(state(cgroup), []byte("FROZEN\n"), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			// During the script's pause, the runtime removes the container's cgroup.
			script := `sleep() { mv "$cgroup" "$cgroup.removed"; }` + "\n" + strings.ReplaceAll(command[2], "$$", "$")
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			if out, err := exec.CommandContext(ctx, "bash", "-c", script, command[3], root, command[5]).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			for want, cgroups := range map[string][]string{"THAWED\n": below, "FROZEN\n": others} {
				for _, cgroup := range cgroups {
					if got, err := os.ReadFile(state(strings.Replace(cgroup, own, own+".removed", 1))); string(got) != want {
						t.Errorf("%s is %q, want %q: %v", cgroup, got, want, err)
					}
				}
			}
		})
	}
}
