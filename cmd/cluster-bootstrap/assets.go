package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/base/savedtext"
)

// The layout of the asset directory.
const (
	secretsFolder      = "tls"
	staticPodsFolder   = "bootstrap-manifests"
	manifestsFolder    = "manifests"
	clusterConfig      = "manifests/cluster-config.yaml"
	loopbackKubeconfig = "auth/kubeconfig-loopback"
	endpointKubeconfig = "auth/kubeconfig"
)

// loadAssets reads and validates the whole asset directory.
func (o *options) loadAssets() error {
	if _, err := os.ReadDir(o.assetDir); err != nil {
		return errors.Unwrap(err) // the caller names the directory
	}
	for _, load := range []func() error{o.loadSecrets, o.loadStaticPods, o.loadManifests, o.loadClients} {
		if err := load(); err != nil {
			return err
		}
	}
	hash := sha256.New()
	fmt.Fprintf(hash, "%x %x", o.Secrets, o.StaticPods) // fmt sorts maps
	for _, object := range o.Manifests.Pending {
		hash.Write(object.JSON)
	}
	o.ID = fmt.Sprintf("%x", hash.Sum(nil))
	return nil
}

// readFolder returns the files below a folder by relative path, without hidden ones.
func (o *options) readFolder(folder string) (map[string][]byte, error) {
	assets, files := os.DirFS(o.assetDir), map[string][]byte{}
	if info, err := fs.Stat(assets, folder); errors.Is(err, fs.ErrNotExist) || err == nil && !info.IsDir() {
		return nil, fmt.Errorf("folder %s is missing; set --asset-dir to the installer's rendered assets", folder)
	}
	return files, fs.WalkDir(assets, folder, func(name string, entry fs.DirEntry, err error) error {
		switch hidden := strings.HasPrefix(path.Base(name), "."); {
		case err != nil:
		case hidden && entry.IsDir():
			return fs.SkipDir
		case !hidden && !entry.IsDir():
			files[strings.TrimPrefix(name, folder+"/")], err = fs.ReadFile(assets, name)
		}
		return err
	})
}

func (o *options) loadSecrets() (err error) {
	if o.Secrets, err = o.readFolder(secretsFolder); err == nil {
		o.Secrets["kubeconfig"], err = os.ReadFile(filepath.Join(o.assetDir, loopbackKubeconfig))
	}
	return err
}

func (o *options) loadStaticPods() error {
	files, err := o.readFolder(staticPodsFolder)
	if err != nil {
		return err
	}
	o.StaticPods = map[string][]byte{}
	seen := map[string]manifest.Object{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		file, text := path.Join(staticPodsFolder, name), savedtext.Normalize(files[name])
		objects, err := manifest.Parse(map[string]string{file: string(text)})
		if err != nil {
			return err
		} else if len(objects) == 0 {
			continue
		}
		var pod corev1.Pod
		if err := yaml.Unmarshal(text, &pod); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if len(objects) > 1 || pod.APIVersion != "v1" || pod.Kind != "Pod" {
			return fmt.Errorf("%s is not a single v1 Pod; the kubelet reads one Pod from each file", file)
		}
		if first, ok := seen[objects[0].Key()]; ok {
			return duplicate(first, objects[0])
		}
		seen[objects[0].Key()], o.StaticPods[name] = objects[0], text
	}
	if len(o.StaticPods) == 0 {
		return fmt.Errorf("folder %s has no Pod; add the static pods of the temporary control plane", staticPodsFolder)
	}
	return nil
}

func (o *options) loadManifests() error {
	files, err := o.readFolder(manifestsFolder)
	if err != nil {
		return err
	}
	texts := map[string]string{}
	for name, data := range files {
		texts[path.Join(manifestsFolder, name)] = string(savedtext.Normalize(data))
	}
	objects, err := manifest.Parse(texts)
	if err != nil {
		return err
	}
	seen := map[string]manifest.Object{}
	for _, object := range objects {
		switch first, ok := seen[object.Key()]; {
		case !ok:
			seen[object.Key()], o.Manifests.Pending = object, append(o.Manifests.Pending, object)
		case o.Manifests.Strict || !identical(first, object):
			return duplicate(first, object)
		default: // OpenShift's renderers allow this: library-go, ValidateManifestPredictability
			fmt.Fprintf(o.Log, "Warning: %s repeats %s %s of %s\n", object.File, object.Kind, object.Name, first.File)
		}
	}
	o.Replicas, err = replicas(objects)
	return err
}

func identical(a, b manifest.Object) bool {
	sortedA, errA := yaml.JSONToYAML(a.JSON)
	sortedB, errB := yaml.JSONToYAML(b.JSON)
	return errA == nil && errB == nil && bytes.Equal(sortedA, sortedB)
}

func duplicate(first, second manifest.Object) error {
	return fmt.Errorf("%s: duplicate %s %s, which %s defines too; delete one of them",
		second.File, second.Kind, path.Join(second.Namespace, second.Name), first.File)
}

// replicas returns the size of the permanent control plane.
func replicas(objects []manifest.Object) (int, error) {
	for _, object := range objects {
		var config corev1.ConfigMap
		if object.File != clusterConfig || json.Unmarshal(object.JSON, &config) != nil || config.Data["install-config"] == "" {
			continue
		}
		var install struct {
			ControlPlane struct {
				Replicas int `json:"replicas"`
			} `json:"controlPlane"`
		}
		if err := yaml.Unmarshal([]byte(config.Data["install-config"]), &install); err != nil {
			return 0, fmt.Errorf("%s: install-config: %w", clusterConfig, err)
		}
		if install.ControlPlane.Replicas < 1 {
			return 0, fmt.Errorf("%s: install-config needs controlPlane.replicas of at least 1", clusterConfig)
		}
		return install.ControlPlane.Replicas, nil
	}
	return 0, fmt.Errorf("%s is missing, or has no ConfigMap with the key install-config", clusterConfig)
}
