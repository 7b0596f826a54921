package compat

import (
	"fmt"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

// publicFolders have the packages that are meant for import.
var publicFolders = []string{"/pkg/apis/", "/pkg/client/", "/pkg/lessee/"}

// checkGo compares the public packages, and those that the release's example of a custom topology or its tests import.
func checkGo(released string) (Compare, error) {
	const format = `{{join .Imports " "}} {{join .TestImports " "}} {{join .XTestImports " "}}`
	imports, err := Output(released, "go", "list", "-tags=integration,e2e", "-f", format, "./examples/custom-topology/...")
	if err != nil {
		return nil, fmt.Errorf("read the example in %s: %w", released, err)
	}
	read := func(tree string) (map[string]*types.Package, error) {
		return readPackages(tree, strings.Fields(imports))
	}
	return newCheck(read, comparePackage)(released)
}

// readPackages loads the packages under pkg/ that are public or imported.
func readPackages(tree string, imported []string) (map[string]*types.Package, error) {
	all, err := Output(tree, "go", "list", "./pkg/...")
	if err != nil {
		return nil, err
	}
	paths := slices.DeleteFunc(strings.Fields(all), func(path string) bool {
		return !isPublic(path) && !slices.Contains(imported, path)
	})
	loaded, err := packages.Load(&packages.Config{Dir: tree, Mode: packages.NeedName | packages.NeedTypes}, paths...)
	if err != nil {
		return nil, err
	}
	found := map[string]*types.Package{}
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return nil, p.Errors[0]
		}
		found[p.PkgPath] = p.Types
	}
	return found, nil
}

func isPublic(path string) bool {
	contains := func(folder string) bool { return strings.Contains(path+"/", folder) }
	return slices.ContainsFunc(publicFolders, contains) && !contains("/internal/")
}

func comparePackage(old, now *types.Package) []string {
	var changes []string
	for _, change := range apidiff.Changes(old, now).Changes {
		if !change.Compatible {
			changes = append(changes, change.Message)
		}
	}
	return changes
}
