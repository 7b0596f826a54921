package nodeimage

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
)

// upstream is what kind's own build puts into a node image.
type upstream struct {
	cniManifest, storageManifest              string
	pauseImage, provisionerImage, helperImage string
}

var sandboxImage = regexp.MustCompile(`sandbox_image = "(.+)"`)

// readUpstream reads kind's source. The manifests are unexported constants there.
func readUpstream(module string) (u upstream, err error) {
	positions := token.NewFileSet()
	var files []*ast.File
	for _, name := range []string{"const_cni.go", "const_storage.go"} {
		file, err := parser.ParseFile(positions, filepath.Join(module, "pkg/build/nodeimage", name), nil, 0)
		if err != nil {
			return u, err
		}
		files = append(files, file)
	}
	source, err := new(types.Config).Check("nodeimage", positions, files, nil)
	if err != nil {
		return u, err
	}
	for name, into := range map[string]*string{
		"defaultCNIManifest": &u.cniManifest, "defaultStorageManifest": &u.storageManifest,
		"storageProvisionerImage": &u.provisionerImage, "storageHelperImage": &u.helperImage,
	} {
		value, ok := source.Scope().Lookup(name).(*types.Const)
		if !ok {
			return u, fmt.Errorf("%s has no constant %s", module, name)
		}
		*into = constant.StringVal(value.Val())
	}
	config, err := os.ReadFile(filepath.Join(module, "images/base/files/etc/containerd/config.toml"))
	if err != nil {
		return u, err
	}
	match := sandboxImage.FindSubmatch(config)
	if match == nil {
		return u, fmt.Errorf("containerd's configuration in %s names no sandbox image", module)
	}
	u.pauseImage = string(match[1])
	return u, nil
}
