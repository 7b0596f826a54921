//go:build integration

package bootstrap

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

const benchManifests, benchRounds = 500, 5

// workload returns one file for each object, in an order that kubectl can create.
func workload(namespace string) files {
	const rbac = "rbac.authorization.k8s.io/v1"
	kinds := []struct{ apiVersion, kind, rest string }{
		{"v1", "ConfigMap", "data: {config: " + strings.Repeat("x", 1024) + "}"},
		{"v1", "Secret", "stringData: {key: " + strings.Repeat("x", 1024) + "}"},
		{"v1", "ServiceAccount", ""},
		{rbac, "Role", "rules: [{apiGroups: [''], resources: [pods], verbs: [get, list]}]"},
		{rbac, "RoleBinding", "roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: a}\nsubjects: [{kind: ServiceAccount, name: a}]"},
		{"apps/v1", "Deployment", "spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}"},
	}
	all := files{"00-namespace.yaml": object("v1", "Namespace", "", namespace, ""), "cluster-config.yaml": clusterConfig(namespace, 1)}
	for i := 0; len(all) < benchManifests; i++ {
		k, name := kinds[i%len(kinds)], fmt.Sprintf("object-%03d", i)
		all[name+".yaml"] = object(k.apiVersion, k.kind, namespace, name, k.rest)
	}
	return all
}

func (c *cluster) serverCPU() (seconds float64) {
	_, value, _ := strings.Cut(output(c.t, c.kubectl("get", "--raw=/metrics")), "\nprocess_cpu_seconds_total ")
	_, err := fmt.Sscan(value, &seconds)
	must(c.t, err)
	return seconds
}

// BenchmarkManifests times whole processes, which take turns on one API server. The first round only warms caches.
func BenchmarkManifests(b *testing.B) {
	c := newCluster(b)
	programs := []struct {
		name           string
		command        func(assets string) *exec.Cmd
		seconds        []float64
		cpu, serverCPU float64
	}{
		{name: "cluster-bootstrap start", command: func(dir string) *exec.Cmd { return c.start(dir) }},
		{name: "kubectl create -f", command: func(dir string) *exec.Cmd { return c.kubectl("create", "-f", dir+"/manifests") }},
		{name: "kubectl create -f --validate=false", command: func(dir string) *exec.Cmd {
			return c.kubectl("create", "-f", dir+"/manifests", "--validate=false")
		}},
	}
	for round := range benchRounds + 1 {
		for turn := range programs {
			p, namespace := &programs[(round+turn)%len(programs)], fmt.Sprintf("bench-%d-%d", round, turn)
			cmd := p.command(c.assets(workload(namespace)))
			serverCPU, began := c.serverCPU(), time.Now()
			output(b, cmd)
			if round > 0 {
				p.seconds = append(p.seconds, time.Since(began).Seconds())
				p.cpu += (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds() / benchRounds
				p.serverCPU += (c.serverCPU() - serverCPU) / benchRounds
			}
			names := output(b, c.kubectl("get", "cm,secret,sa,role,rolebinding,deploy", "-n", namespace, "-o=name"))
			if got := len(strings.Fields(names)) + 1; got != benchManifests {
				b.Fatalf("%s created %d objects", p.name, got)
			}
		}
	}
	const median = benchRounds / 2
	fmt.Printf("%d manifests, median of %d rounds (range)\n", benchManifests, benchRounds)
	for _, p := range programs {
		slices.Sort(p.seconds)
		fmt.Printf("%-36s %6.2f s (%.2f to %.2f); mean CPU: client %.2f s, kube-apiserver %.2f s\n",
			p.name, p.seconds[median], p.seconds[0], p.seconds[benchRounds-1], p.cpu, p.serverCPU)
	}
	fmt.Printf("ratio to kubectl create -f: %.2f (aim: at most 0.50)\n", programs[0].seconds[median]/programs[1].seconds[median])
}
