package main

import (
	"crypto/sha256"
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

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/internal/base/yamllimit"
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
	for _, load := range []func() error{o.loadSecrets, o.loadStaticPods, o.loadClients} {
		if err := load(); err != nil {
			return err
		}
	}
	objects, err := o.loadManifests()
	if err != nil {
		return err
	}
	// OpenShift's installer passes these options for a single-node bootstrap in place.
	singleNode := len(o.RequiredPods) == 0 && o.Replicas <= 1 && !o.TearDownEarly
	o.InPlace = singleNode && manifest.Has(objects, "ClusterVersion", "version")
	// State files hold the ID, so what it covers must not change. Hidden files are no part of it.
	secrets := maps.Clone(o.Secrets)
	maps.DeleteFunc(secrets, func(name string, _ []byte) bool { return hidden(name) })
	hash := sha256.New()
	fmt.Fprintf(hash, "%x %x", secrets, o.StaticPods) // fmt sorts maps
	for _, object := range objects {
		hash.Write(object.JSON)
	}
	o.ID = fmt.Sprintf("%x", hash.Sum(nil))
	return nil
}

// tolerate handles a mistake that OpenShift's program accepts: it is an error with --strict, and otherwise a warning.
func (o *options) tolerate(mistake error, consequence string) error {
	if mistake != nil && !o.Manifests.Strict {
		warn(o.Log, fmt.Errorf("%w (%s)", mistake, consequence))
		return nil
	}
	return mistake
}

func hidden(name string) bool { return strings.Contains("/"+name, "/.") }

// readFolder returns the files below a folder by relative path. It omits hidden ones that cannot be read, such as an editor's lock.
func (o *options) readFolder(folder string) (map[string][]byte, error) {
	assets, files := os.DirFS(o.assetDir), map[string][]byte{}
	if info, err := fs.Stat(assets, folder); errors.Is(err, fs.ErrNotExist) || err == nil && !info.IsDir() {
		return nil, fmt.Errorf("folder %s is missing; set --asset-dir to the installer's rendered assets", folder)
	}
	return files, fs.WalkDir(assets, folder, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			var data []byte
			if data, err = fs.ReadFile(assets, name); err == nil {
				files[strings.TrimPrefix(name, folder+"/")] = data
			}
		}
		if hidden(name) {
			return nil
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
		if hidden(name) { // the kubelet ignores it
			continue
		}
		text := savedtext.Normalize(files[name])
		pod, err := parseStaticPod(path.Join(staticPodsFolder, name), text)
		switch first, repeated := seen[pod.Key()]; {
		case err != nil:
			o.StaticPods[name], err = files[name], o.tolerate(err, "the file is copied as it is")
		case pod.Name == "":
		case strings.Contains(name, "/"): // the kubelet reads no subdirectory, so this replaces no other pod
			o.StaticPods[name] = text
		case repeated:
			err = o.duplicate(first, pod)
		default:
			seen[pod.Key()], o.StaticPods[name] = pod, text
		}
		if err != nil {
			return err
		}
	}
	if len(o.StaticPods) == 0 {
		return o.tolerate(fmt.Errorf("folder %s has no Pod; add the static pods of the temporary control plane", staticPodsFolder),
			"something else must start the API server")
	}
	return nil
}

// parseStaticPod returns an object without a name for a file that has only comments.
func parseStaticPod(file string, text []byte) (manifest.Object, error) {
	objects, err := manifest.Parse(map[string]string{file: string(text)})
	if err != nil || len(objects) == 0 {
		return manifest.Object{}, err
	}
	var pod corev1.Pod
	if err := yamllimit.Unmarshal(text, &pod); err != nil {
		return manifest.Object{}, fmt.Errorf("%s: %s", file, manifest.Plain(err.Error()))
	}
	if len(objects) > 1 || pod.APIVersion != "v1" || pod.Kind != "Pod" {
		return manifest.Object{}, fmt.Errorf("%s is not a single v1 Pod; the kubelet reads one Pod from each file", file)
	}
	return objects[0], nil
}
