package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	operatorPool = "examples/operator/pool.yaml"
	// The example's bundle is in exampleRepositories, which the rig serves as rigRepositories.
	exampleRepositories = "registry.example.com/team/"
	rigRepositories     = "quay.io/example/"
)

var operatorScene = scene{
	file: "examples/operator/pipeline.yaml", run: "examples/operator/run.yaml",
	pool: "operator-pool", namespace: rigtest.PodExampleNamespace, patience: 15 * time.Minute,
	setUp: setUpOperatorPool, test: operatorStages,
}

// operatorSite makes the example's pool get OLM and all images from the rig.
var operatorSite = strings.NewReplacer(
	"https://github.com/operator-framework/operator-lifecycle-manager/releases/download/v0.46.0",
	"http://mirror.rig.test/olm-release",
	"    pod:\n", `    imageMirrors:
      - {source: docker.io, mirrors: &rig ["`+confine.NodeIP+`:5000"]}
      - {source: ghcr.io, mirrors: *rig}
      - {source: quay.io, mirrors: *rig}
      - {source: registry.access.redhat.com, mirrors: *rig}
    pod:
      plainHTTPRegistries: *rig
`)

func setUpOperatorPool(ctx context.Context, d *demo) error {
	const namespace, setup = "examples/pod/namespace.yaml", "examples/operator/install-olm.yaml"
	d.say("applying " + namespace + ", " + setup + " and " + operatorPool)
	pool, readErr := os.ReadFile(filepath.Join(d.Root, operatorPool))
	err := errors.Join(readErr, d.Apply(ctx, "", namespace, setup))
	if err != nil {
		return err
	}
	return d.ApplyText(ctx, "", operatorSite.Replace(string(pool)))
}

func operatorStages(d *demo) []stage {
	return []stage{
		{"run " + d.scene.file, d.testOperator},
		{"check that the cluster was released and replaced", d.checkReplaced},
		{"run examples/prove-pool.sh, then break a catalog and run it again", d.provePool},
	}
}

func (d *demo) testOperator(ctx context.Context) error {
	err := d.runPipeline(ctx)
	logs := ""
	for _, step := range []string{"run-bundle", "test"} {
		log, logErr := d.Exec(ctx, "", "kubectl", "logs", "-n", ciNamespace, "-c", "step-"+step, "--tail=-1",
			"-l", "tekton.dev/pipelineTask=test,tekton.dev/pipelineRun="+d.run)
		logs, err = logs+log, errors.Join(err, logErr)
	}
	fmt.Print(logs)
	if err != nil {
		return err
	}
	return expectLines(logs, `OLM has successfully installed \W+greeter\.v0\.1\.0`, `^Hello, Guestcluster!$`)
}

// proveTwice runs on a leased cluster. OLM's namespace is the global one, whose catalogs every Subscription uses.
const proveTwice = `set -eu
examples/prove-pool.sh
kubectl create -f - <<END
apiVersion: operators.coreos.com/v1alpha1
kind: CatalogSource
metadata: {name: unreachable, namespace: olm}
spec:
  sourceType: grpc
  image: quay.io/example/no-such-catalog:latest
  grpcPodConfig: {securityContextConfig: restricted}
END
TIMEOUT=60 examples/prove-pool.sh || echo "exit status $?"
echo "$(kubectl get namespaces | grep -c '^prove-pool-.* Active') namespaces are left"
`

// provePool also shows that one unreachable global catalog fails a Subscription to another catalog.
func (d *demo) provePool(ctx context.Context) error {
	out, err := d.Exec(ctx, "", "bin/kubectl-guestcluster", "run", "-n", ciNamespace,
		"--pool", d.scene.poolNamespace()+"/"+d.scene.pool, "--", "sh", "-c", proveTwice)
	if err != nil {
		return err
	}
	fmt.Print(out)
	return expectLines(out, `^ok +Pod\b`, `^ok +Volume\b`, `^ok +Service\b`, `^ok +Subscription\b`,
		`^FAILED +Subscription\b`, `ResolutionFailed.*olm/unreachable`, `^exit status 1$`, `^0 namespaces are left$`)
}

// expectLines reports each pattern that no line of the output matches.
func expectLines(output string, patterns ...string) (err error) {
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)" + pattern).MatchString(output) {
			err = errors.Join(err, fmt.Errorf("no line of the output matches %s", pattern))
		}
	}
	return err
}
