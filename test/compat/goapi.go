package compat

import (
	"go/types"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

// readPackages loads the packages under pkg/ that other modules can import.
func readPackages(tree string) (map[string]*types.Package, error) {
	loaded, err := packages.Load(&packages.Config{Dir: tree, Mode: packages.NeedName | packages.NeedTypes}, "./pkg/...")
	if err != nil {
		return nil, err
	}
	found := map[string]*types.Package{}
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return nil, p.Errors[0]
		}
		if !strings.Contains(p.PkgPath+"/", "/internal/") {
			found[p.PkgPath] = p.Types
		}
	}
	return found, nil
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
