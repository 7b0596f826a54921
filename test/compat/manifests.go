package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// readManifests decodes the objects of one kind in the YAML files below a folder.
func readManifests[T any](folder, kind string) ([]T, error) {
	var objects []T
	err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".yaml" {
			return err
		}
		found, err := readManifest[T](path, kind)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		objects = append(objects, found...)
		return nil
	})
	return objects, err
}

func readManifest[T any](path, kind string) ([]T, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var objects []T
	for decoder := yaml.NewYAMLToJSONDecoder(file); ; {
		var document json.RawMessage
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			return objects, nil
		} else if err != nil {
			return nil, err
		}
		var meta metav1.TypeMeta
		if json.Unmarshal(document, &meta) != nil || meta.Kind != kind {
			continue
		}
		var object T
		if err := json.Unmarshal(document, &object); err != nil {
			return nil, err
		}
		objects = append(objects, object)
	}
}
