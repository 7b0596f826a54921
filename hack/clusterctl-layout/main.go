// Command clusterctl-layout writes a clusterctl provider repository from the
// resolved manifests on standard input and the files of config/clusterctl.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/yaml"
)

type layout struct{ source, out, version string }

func main() {
	l := layout{source: filepath.Join("config", "clusterctl")}
	flag.StringVar(&l.out, "out", "bin", "directory of the repository")
	flag.StringVar(&l.version, "version", "", "version of the release, such as v0.1.0")
	flag.Parse()
	if err := l.write(os.Stdin); err != nil {
		fmt.Fprintln(os.Stderr, "clusterctl-layout:", err)
		os.Exit(1)
	}
	fmt.Println(l.dir())
}

func (l layout) dir() string { return filepath.Join(l.out, "infrastructure-guestcluster", l.version) }

func (l layout) write(manifests io.Reader) error {
	if err := l.checkVersion(); err != nil {
		return err
	}
	components, bundles, err := split(manifests)
	if err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(l.dir()), os.CopyFS(l.dir(), os.DirFS(l.source))); err != nil {
		return err
	}
	template, err := os.ReadFile(filepath.Join(l.source, "cluster-template.yaml"))
	if err != nil {
		return err
	}
	kubeVIP, err := l.kubeVIPFlavor(string(template))
	if err != nil {
		return err
	}
	// kubectl applies crc-components.yaml as it is. For a mirror, clusterctl generate yaml renders this.
	bundlesTemplate, _ := withVariable(escaper.Replace(bundles))
	return errors.Join(
		os.WriteFile(filepath.Join(l.dir(), "cluster-template-kube-vip.yaml"), []byte(kubeVIP), 0o644),
		os.WriteFile(filepath.Join(l.dir(), "cluster-template-endpoint.yaml"), []byte(endpointFlavor.Replace(string(template))), 0o644),
		os.WriteFile(filepath.Join(l.dir(), "infrastructure-components.yaml"), []byte(components), 0o644),
		os.WriteFile(filepath.Join(l.dir(), "crc-template.yaml"), []byte(bundlesTemplate), 0o644),
		os.WriteFile(filepath.Join(l.dir(), "crc-components.yaml"), []byte(bundles), 0o644))
}

func (l layout) checkVersion() error {
	v, err := version.ParseSemantic(l.version)
	if err != nil || l.version != "v"+v.String() {
		return fmt.Errorf("%q is not a semantic version with the prefix v: use one such as v0.1.0", l.version)
	}
	file := filepath.Join(l.source, "metadata.yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	type series struct{ Major, Minor uint }
	var metadata struct{ ReleaseSeries []series }
	if err := yaml.Unmarshal(text, &metadata); err != nil {
		return fmt.Errorf("parse %s: %w", file, err)
	}
	if !slices.Contains(metadata.ReleaseSeries, series{v.Major(), v.Minor()}) {
		return fmt.Errorf("release series %d.%d is not in %s: add it", v.Major(), v.Minor(), file)
	}
	return nil
}
