package deps

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

var typeCRC = regexp.MustCompile(`\btype"?: *"?crc\b`)

// A code block of a page is a document too.
var documentBoundary = regexp.MustCompile("(?m)^ *(---|```.*)$")

// The release's files and the demo use these examples.
func TestCRCExamplesLimitWhoReachesTheAPI(t *testing.T) {
	repository, pools := os.DirFS("../.."), 0
	check := func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasPrefix(path.Base(file), "300-") {
			return err
		}
		text, err := fs.ReadFile(repository, file)
		for _, document := range documentBoundary.Split(string(text), -1) {
			if path.Ext(file) == ".go" || !typeCRC.MatchString(document) {
				continue
			}
			pools++
			var pool v1alpha1.ClusterPool
			if err := yaml.Unmarshal([]byte(document), &pool); err != nil || pool.Spec.Type != v1alpha1.TypeCRC {
				t.Errorf("%s shows type crc outside a manifest: print a whole pool, or link to an example", file)
				continue
			}
			exposure := plan.Exposure(pool.Spec.Type, &pool.Spec.Template, true)
			if problem := topology.OpenToAll(exposure, &pool.Spec.Template, nil); problem != "" {
				t.Errorf("%s: pool %s: %s", file, pool.Name, problem)
			}
		}
		return err
	}
	for _, root := range []string{"README.md", "config", "docs", "examples", "hack/release", "test/demo"} {
		if err := fs.WalkDir(repository, root, check); err != nil {
			t.Fatal(err)
		}
	}
	if pools == 0 {
		t.Error("found no example of type crc")
	}
}
