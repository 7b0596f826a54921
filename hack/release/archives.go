package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing/fstest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	plugin    = "kubectl-guestcluster"
	bootstrap = "cluster-bootstrap"
	// completion is a script because krew refuses archives with symbolic links.
	completion = "#!/bin/sh\nexec " + plugin + " __complete \"$@\"\n"
	krewFile   = "krew/guestcluster.yaml"
)

// archiveTime is the earliest time that zip can store.
var archiveTime = time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)

type krewPlugin struct {
	metav1.TypeMeta
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     krewSpec          `json:"spec"`
}

type krewSpec struct {
	Version          string         `json:"version"`
	Homepage         string         `json:"homepage,omitempty"`
	ShortDescription string         `json:"shortDescription"`
	Description      string         `json:"description"`
	Platforms        []krewPlatform `json:"platforms"`
}

type krewPlatform struct {
	Selector metav1.LabelSelector `json:"selector"`
	URI      string               `json:"uri"`
	SHA256   string               `json:"sha256"`
	Bin      string               `json:"bin"`
}

func (r release) writeArchives() error {
	directories, err := os.ReadDir(r.plugins)
	if err != nil {
		return err
	}
	spec := krewSpec{
		Version:          r.version,
		Homepage:         r.home,
		ShortDescription: "Lease disposable clusters for tests",
		Description:      "Leases a cluster from a Guestcluster pool, runs a command against it and\nreleases it. Also shows the state of pools and leases.\n",
	}
	for _, directory := range directories {
		platform, err := r.writeArchive(plugin, directory.Name())
		if err == nil && strings.HasPrefix(directory.Name(), "linux_") {
			_, err = r.writeArchive(bootstrap, directory.Name())
		}
		if err != nil {
			return err
		}
		spec.Platforms = append(spec.Platforms, platform)
	}
	return writeYAML(r, krewFile, krewPlugin{
		TypeMeta: metav1.TypeMeta{APIVersion: "krew.googlecontainertools.github.com/v1alpha2", Kind: "Plugin"},
		Metadata: metav1.ObjectMeta{Name: "guestcluster"},
		Spec:     spec,
	})
}

// writeArchive writes a program's archive and SBOM for a platform such as linux_amd64.
func (r release) writeArchive(program, platform string) (krewPlatform, error) {
	system, architecture, _ := strings.Cut(platform, "_")
	bin, extension, pack := program+".exe", ".zip", packZip
	files := fstest.MapFS{}
	if system != "windows" {
		bin, extension, pack = program, ".tar.gz", packTar
	}
	if bin == plugin {
		script := &fstest.MapFile{Data: []byte(completion), Mode: 0o755, ModTime: archiveTime}
		files["kubectl_complete-guestcluster"], files["oc_complete-guestcluster"] = script, script
	}
	binary, info, err := r.readProgram(platform, bin)
	if err != nil {
		return krewPlatform{}, err
	}
	notices, noticesErr := thirdPartyLicenses(info)
	license, licenseErr := fs.ReadFile(r.source, "LICENSE")
	files[bin] = &fstest.MapFile{Data: binary, Mode: 0o755, ModTime: archiveTime}
	files["LICENSE"] = &fstest.MapFile{Data: license, Mode: 0o644, ModTime: archiveTime}
	files["THIRD_PARTY_LICENSES"] = &fstest.MapFile{Data: notices, Mode: 0o644, ModTime: archiveTime}
	var archive bytes.Buffer
	if err := errors.Join(noticesErr, licenseErr, pack(&archive, files)); err != nil {
		return krewPlatform{}, err
	}
	name := program + "_" + r.version + "_" + platform + extension
	entry := krewPlatform{
		Selector: metav1.LabelSelector{MatchLabels: map[string]string{"os": system, "arch": architecture}},
		URI:      name, SHA256: checksum(archive.Bytes()), Bin: bin,
	}
	if r.url != "" {
		entry.URI = strings.TrimRight(r.url, "/") + "/" + name
	}
	return entry, errors.Join(r.write(name, archive.Bytes()), r.writeSBOM(name, entry.SHA256, info))
}

// readProgram returns a binary, and the modules that the linker recorded in it.
func (r release) readProgram(platform, name string) ([]byte, *buildinfo.BuildInfo, error) {
	binary, err := os.ReadFile(filepath.Join(r.plugins, platform, name))
	if err != nil {
		return nil, nil, err
	}
	info, err := buildinfo.Read(bytes.NewReader(binary))
	if err != nil {
		return nil, nil, fmt.Errorf("read the modules of %s for %s: %w", name, platform, err)
	}
	return binary, info, nil
}

func packTar(out *bytes.Buffer, files fs.FS) error {
	compressed := gzip.NewWriter(out)
	archive := tar.NewWriter(compressed)
	return errors.Join(archive.AddFS(files), archive.Close(), compressed.Close())
}

func packZip(out *bytes.Buffer, files fs.FS) error {
	archive := zip.NewWriter(out)
	return errors.Join(archive.AddFS(files), archive.Close())
}
