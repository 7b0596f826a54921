package compat

import (
	"cmp"
	"go/types"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// output maps each path of a JSON document to its field.
type output map[string]field

type field struct {
	jsonType  string
	omitEmpty bool
}

// readPluginOutput describes the types that the plugin passes to PrintStructured, by the name of the calling file.
func readPluginOutput(tree string) (map[string]output, error) {
	mode := packages.NeedName | packages.NeedTypes | packages.NeedSyntax | packages.NeedTypesInfo
	loaded, err := packages.Load(&packages.Config{Dir: tree, Mode: mode}, "./internal/cli/...")
	if err != nil {
		return nil, err
	}
	found := map[string]output{}
	for _, pkg := range loaded {
		if len(pkg.Errors) > 0 {
			return nil, pkg.Errors[0]
		}
		for function, instance := range pkg.TypesInfo.Instances {
			if function.Name != "PrintStructured" {
				continue
			}
			file := strings.TrimSuffix(filepath.Base(pkg.Fset.File(function.Pos()).Name()), ".go")
			if found[file] == nil {
				found[file] = output{}
			}
			found[file].add("", instance.TypeArgs.At(0), false, nil)
		}
	}
	return found, nil
}

// add follows the rules of encoding/json. Enclosing has the types on the way to the path.
func (o output) add(path string, t types.Type, omitEmpty bool, enclosing []types.Type) {
	t = withoutPointer(t)
	set := func(jsonType string) { o[cmp.Or(path, ".")] = field{jsonType, omitEmpty} }
	if slices.Contains(enclosing, t) {
		set("recursive")
		return
	}
	if name := customEncoding(t); name != "" {
		if path != "" { // a whole document of this kind, such as a kubeconfig, has no schema of ours
			set(name)
		}
		return
	}
	enclosing = append(slices.Clip(enclosing), t)
	switch u := t.Underlying().(type) {
	case *types.Struct:
		set("object")
		o.addFields(path, u, enclosing)
	case *types.Slice:
		set("array")
		o.add(path+"[]", u.Elem(), false, enclosing)
	case *types.Map:
		set("object")
		o.add(path+".*", u.Elem(), false, enclosing)
	case *types.Basic:
		if u.Info()&types.IsNumeric != 0 {
			set("number")
			return
		}
		set(u.Name())
		o.addConstants(path, t)
	default:
		set("any")
	}
}

func (o output) addFields(path string, s *types.Struct, enclosing []types.Type) {
	for i := range s.NumFields() {
		f := s.Field(i)
		name, options, _ := strings.Cut(reflect.StructTag(s.Tag(i)).Get("json"), ",")
		if embedded, ok := withoutPointer(f.Type()).Underlying().(*types.Struct); ok && f.Embedded() && name == "" {
			o.addFields(path, embedded, enclosing)
		} else if f.Exported() && name != "-" {
			o.add(path+"."+cmp.Or(name, f.Name()), f.Type(), strings.Contains(options, "omit"), enclosing)
		}
	}
}

// addConstants adds the values of an enumeration, which scripts compare with.
func (o output) addConstants(path string, t types.Type) {
	named, ok := t.(*types.Named)
	if !ok {
		return
	}
	scope := named.Obj().Pkg().Scope()
	for _, name := range scope.Names() {
		if constant, ok := scope.Lookup(name).(*types.Const); ok && constant.Type() == t {
			o[path+"="+constant.Val().ExactString()] = field{}
		}
	}
}

// customEncoding returns the name of a type that encodes itself.
func customEncoding(t types.Type) string {
	if named, ok := t.(*types.Named); ok && types.NewMethodSet(types.NewPointer(t)).Lookup(nil, "MarshalJSON") != nil {
		return named.Obj().Name()
	}
	return ""
}

func withoutPointer(t types.Type) types.Type {
	if pointer, ok := types.Unalias(t).(*types.Pointer); ok {
		return withoutPointer(pointer.Elem())
	}
	return types.Unalias(t)
}

func compareOutput(old, now output) []string {
	return compareEach(old, now, func(old, now field) []string {
		changes := changed("type", old.jsonType, now.jsonType)
		if now.omitEmpty && !old.omitEmpty {
			changes = append(changes, "now omitted when empty")
		}
		return changes
	})
}
