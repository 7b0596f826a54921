package imageload

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/klauspost/compress/zstd"
)

// TestMain also runs this binary as a node's ctr and cat, as an engine's client, and as a process that only loads.
func TestMain(m *testing.M) {
	var err error
	switch filepath.Base(os.Args[0]) {
	case "ctr":
		err = ctr(os.Getenv("NODE_DIR"), os.Args[1:])
	case "cat":
		_, err = io.Copy(os.Stdout, os.Stdin)
	case "docker", "podman":
		err = client(filepath.Join(os.Getenv("PATH"), filepath.Base(os.Args[0])+"-store"), os.Args[1:])
	case "loader":
		err = loader(os.Args[1], os.Args[2])
	default:
		m.Run()
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "ctr:", err)
		os.Exit(1)
	}
}

// ctr simulates that of containerd 2.4. A node's folders are images, snapshots, received, entries and locked.
// Its snapshotter is not the default one.
func ctr(dir string, args []string) error {
	if os.Getenv("CONTAINERD_NAMESPACE") != "k8s.io" {
		return errors.New("wrong namespace")
	}
	switch strings.Join(args, " ") {
	case `containers list --quiet labels."io.kubernetes.pod.name"==` + os.Getenv("POD"):
		fmt.Println("sandbox\nhelper")
	case "containers info sandbox":
		fmt.Println("{\n    \"SnapshotKey\": \"sandbox\",\n    \"Snapshotter\": \"native\",\n}")
	case "snapshots --snapshotter native list":
		fmt.Println("KEY  PARENT  KIND  \nsandbox  sha256:0  Active  ")
		for _, key := range keys(dir, "snapshots") {
			fmt.Println(key, "    Committed ")
		}
	case "images import --local --all-platforms --snapshotter native -":
		if message, err := os.ReadFile(filepath.Join(dir, "fault")); err == nil {
			return errors.New(string(message))
		}
		return importArchive(dir, os.Stdin)
	default:
		return fmt.Errorf("unknown arguments %q", args)
	}
	return nil
}

// importArchive follows archive.ImportIndex, Client.Import and Image.Unpack.
func importArchive(dir string, from io.Reader) error {
	blobs, files := map[v1.Hash][]byte{}, map[string][]byte{}
	for archive := tar.NewReader(from); ; {
		header, err := archive.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
		// The real import locks each entry by its name, and would wait for the lock.
		if exists(filepath.Join(dir, "locked", url.PathEscape(header.Name))) {
			return fmt.Errorf("ref tar-%s locked: unavailable", header.Name)
		}
		if strings.HasPrefix(header.Name, "blobs/") {
			put(dir, "entries", header.Name, "")
		}
		var kept bytes.Buffer
		var content io.Reader = archive
		if header.Size < 16<<20 {
			content = io.TeeReader(archive, &kept)
		}
		digest, _, err := v1.SHA256(content)
		if err != nil {
			return err
		}
		blobs[digest], files[header.Name] = kept.Bytes(), kept.Bytes()
		put(dir, "received", digest.String(), "")
	}
	var index v1.IndexManifest
	if !strings.Contains(string(files["oci-layout"]), `"1.0.0"`) || json.Unmarshal(files["index.json"], &index) != nil {
		return errors.New("unrecognized image format")
	}
	for _, d := range index.Manifests {
		var manifest v1.Manifest
		var config v1.ConfigFile
		if !d.MediaType.IsImage() || int64(len(blobs[d.Digest])) != d.Size || json.Unmarshal(blobs[d.Digest], &manifest) != nil ||
			json.Unmarshal(blobs[manifest.Config.Digest], &config) != nil {
			return fmt.Errorf("content digest %s: not found", d.Digest)
		}
		put(dir, "images", d.Annotations["io.containerd.image.name"], manifest.Config.Digest.String())
		var chain v1.Hash
		for i, diffID := range config.RootFS.DiffIDs {
			if parent := chain; i == 0 {
				chain = diffID
			} else {
				chain, _, _ = v1.SHA256(strings.NewReader(parent.String() + " " + diffID.String()))
			}
			if exists(filepath.Join(dir, "snapshots", url.PathEscape(chain.String()))) {
				continue
			}
			if err := apply(blobs, manifest.Layers[i], diffID); err != nil {
				return err
			}
			put(dir, "snapshots", chain.String(), "")
		}
	}
	return nil
}

func apply(blobs map[v1.Hash][]byte, layer v1.Descriptor, diffID v1.Hash) (err error) {
	blob, ok := blobs[layer.Digest]
	if !ok {
		return fmt.Errorf("content digest %s: not found", layer.Digest)
	}
	var plain io.Reader
	switch mediaType := string(layer.MediaType); {
	case strings.HasSuffix(mediaType, "gzip"):
		plain, err = gzip.NewReader(bytes.NewReader(blob))
	case strings.HasSuffix(mediaType, "zstd"):
		plain, err = zstd.NewReader(bytes.NewReader(blob))
	}
	got := layer.Digest
	if err == nil && plain != nil {
		got, _, err = v1.SHA256(plain)
	}
	if err == nil && got != diffID {
		err = fmt.Errorf("wrong diff id calculated on extraction %q", got)
	}
	return err
}

func put(dir, folder, key, value string) {
	_ = os.MkdirAll(filepath.Join(dir, folder), 0o755)
	_ = os.WriteFile(filepath.Join(dir, folder, url.PathEscape(key)), []byte(value), 0o644)
}

func keys(dir, folder string) (all []string) {
	entries, _ := os.ReadDir(filepath.Join(dir, folder))
	for _, entry := range entries {
		key, _ := url.PathUnescape(entry.Name())
		all = append(all, key)
	}
	return all
}

// loader loads one source, and prints its own use of memory.
func loader(kubeconfig, source string) error {
	images, err := Open(context.Background(), Sources{Args: []string{source}, Stdin: os.Stdin}, quiet)
	if err != nil {
		return err
	}
	defer images.Close()
	if err := images.Load(context.Background(), must(os.ReadFile(kubeconfig)), nil, nil, quiet); err != nil {
		return err
	}
	_, err = os.Stdout.Write(must(os.ReadFile("/proc/self/status")))
	return err
}
