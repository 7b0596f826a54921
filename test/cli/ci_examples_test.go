//go:build integration && linux

package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/internal/server"
)

// ciJob has the shell scripts of an example, without the one that builds the plugin. No CI service is involved.
type ciJob struct {
	scripts []string
	// secret is the name by which the service knows the kubeconfig.
	secret string
	// variables are what the service sets if it has the secret, and each of lacking is a way in which it has not.
	variables []string
	lacking   [][]string
}

func (w *world) ciExample(name string) []byte {
	text, err := os.ReadFile(filepath.Join(server.Root(), "examples", "ci", name))
	w.must(err)
	return text
}

func (w *world) gitHubJob() ciJob {
	var workflow struct {
		Jobs map[string]struct{ Steps []struct{ Name, Run string } }
	}
	w.must(yaml.Unmarshal(w.ciExample("github-actions.yml"), &workflow))
	with := func(content string) []string {
		return []string{"CONTENT=" + content, "RUNNER_TEMP=" + w.dir, "KUBECONFIG=" + w.dir + "/management.kubeconfig"}
	}
	job := ciJob{secret: "GUESTCLUSTER_KUBECONFIG", variables: with(w.read("hub")), lacking: [][]string{with("")}}
	for _, step := range workflow.Jobs["e2e"].Steps {
		if step.Run != "" && step.Name != "Build the plugin" {
			job.scripts = append(job.scripts, step.Run)
		}
	}
	return job
}

func (w *world) gitLabJob() ciJob {
	var pipeline struct{ E2E struct{ Script []string } }
	w.must(yaml.Unmarshal(w.ciExample("gitlab-ci.yml"), &pipeline))
	const secret = "GUESTCLUSTER_KUBECONFIG"
	return ciJob{
		scripts: pipeline.E2E.Script, secret: secret, variables: []string{secret + "=" + w.dir + "/hub"},
		lacking: [][]string{nil, {secret + "=" + w.read("hub")}, {secret + "=" + os.DevNull}},
	}
}

func (w *world) jenkinsJob() ciJob {
	job := ciJob{
		secret:    "guestcluster-kubeconfig",
		variables: []string{"KUBECONFIG=" + w.dir + "/hub", "BUILD_URL=https://ci.example/" + strings.Repeat("job/a/", 50) + "7/"},
		lacking:   [][]string{nil, {"KUBECONFIG=" + os.DevNull}, {"KUBECONFIG=" + w.read("hub")}},
	}
	steps := regexp.MustCompile(`(?s)\bsh (?:'''(.*?)'''|'(.*?)')`)
	for _, step := range steps.FindAllStringSubmatch(string(w.ciExample("Jenkinsfile")), -1) {
		job.scripts = append(job.scripts, "set -x\n"+step[1]+step[2]) // Jenkins runs sh -xe.
	}
	return job
}

func (w *world) startJob(job ciJob, variables []string) *process {
	script := "set -e\n" + strings.Join(job.scripts, "\n")
	p := w.shell(strings.NewReplacer("-n team-a", "-n "+w.namespace, "clusters/okd-pool", "p").Replace(script))
	p.Env = append(append(p.Env, "KUBECONFIG="), variables...)
	return p.start()
}

func TestCIExamples(t *testing.T) {
	w := working(t)
	w.write("Makefile", "e2e:\n\t@echo testing $$GUESTCLUSTER_API_ENDPOINT\n", 0o644)
	// Jenkins comes last, and finds the diagnostics of the others as it would find those of earlier builds.
	for _, job := range []ciJob{w.gitHubJob(), w.gitLabJob(), w.jenkinsJob()} {
		for _, variables := range job.lacking {
			output := w.startJob(job, variables).exits(1, job.secret).output()
			if strings.Contains(output, "client-key-data") || strings.Contains(output, "Created lease") {
				t.Errorf("the job has printed its secret, or has gone on:\n%s", output)
			}
		}
		w.expect(w.startJob(job, job.variables).exits(0).output(), "testing https://", "saved diagnostics")
	}
	collections, _ := filepath.Glob(filepath.Join(w.dir, "diagnostics/*/summary.txt"))
	if len(collections) > 0 {
		t.Errorf("Jenkins would archive earlier diagnostics beside %v", collections)
	}
	w.expectNoLiveLease()
}
