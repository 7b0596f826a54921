package imageload

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/distribution/reference"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// EngineUse says when images come from a container engine, such as Docker or podman.
type EngineUse int

const (
	// EngineNever is for programs that have no engine.
	EngineNever EngineUse = iota
	// EngineFallback reads an image from the engine if its registry does not supply it, or if it has an engine's prefix.
	EngineFallback
	// EngineOnly takes every argument for an image of the engine.
	EngineOnly
)

// engineTransports maps the prefixes of skopeo to the clients that read them.
var engineTransports = map[string]engine{"docker-daemon": "docker", "containers-storage": "podman"}

// NotPresentError is an image that no engine has.
type NotPresentError struct {
	Image string
	// Trouble says why an engine could not tell.
	Trouble string
}

func (e *NotPresentError) Error() string {
	text := fmt.Sprintf("image: %q not present locally", e.Image)
	if e.Trouble != "" {
		text += " (" + e.Trouble + ")"
	}
	return text
}

// engine is the name of a client. Running it honours the user's contexts and variables.
type engine string

// engines lists the clients in the order in which they are asked.
func engines() []engine {
	switch chosen := engine(os.Getenv("KIND_EXPERIMENTAL_PROVIDER")); chosen {
	case "podman":
		return []engine{"podman", "docker"}
	case "nerdctl", "finch", "nerdctl.lima":
		return []engine{chosen, "docker", "podman"}
	}
	return []engine{"docker", "podman"}
}

func (e engine) command(ctx context.Context, args ...string) (*exec.Cmd, func(error) error) {
	var stderr bytes.Buffer
	command := exec.CommandContext(ctx, string(e), args...)
	command.Stderr = &stderr
	return command, func(err error) error {
		if text := strings.Join(strings.Fields(stderr.String()), " "); err != nil && text != "" {
			return errors.New(text)
		}
		return err
	}
}

func (e engine) output(ctx context.Context, args ...string) (string, error) {
	command, explain := e.command(ctx, args...)
	out, err := command.Output()
	return strings.TrimSpace(string(out)), explain(err)
}

// savesSeveral is true for Docker. podman, which may be installed as docker, would take further names for tags of the first image.
func (e engine) savesSeveral(ctx context.Context) bool {
	version, _ := e.output(ctx, "-v")
	return strings.HasPrefix(version, "Docker version")
}

// localImage is an image that an engine has.
type localImage struct {
	engine engine
	// ref is what the user wrote. byID is true if that is the start of the image's ID.
	ref  string
	byID bool
	id   string
	// list is the full name if it is a manifest list of podman.
	list string
}

var noSuchImage = regexp.MustCompile(`(?i)no such (image|object)|image not known`)

// findLocal returns the image of the first engine that has it.
func findLocal(ctx context.Context, candidates []engine, ref string) (localImage, error) {
	if _, err := reference.ParseAnyReference(ref); err != nil { // it could pass for a flag
		return localImage{}, &NotPresentError{ref, "it is not an image name"}
	}
	var troubles, missing []string
	for _, e := range candidates {
		id, err := e.output(ctx, "image", "inspect", "-f", "{{ .Id }}", ref)
		list := e.listName(ctx, withTag(ref))
		switch {
		case list != "": // The inspection fails if the list lacks the platform of podman's machine.
			return localImage{engine: e, ref: ref, id: strings.TrimPrefix(id, "sha256:"), list: list}, nil
		case err == nil:
			start, id := strings.TrimPrefix(ref, "sha256:"), strings.TrimPrefix(id, "sha256:")
			return localImage{e, ref, len(start) >= shortID && strings.HasPrefix(id, start), id, ""}, nil
		case ctx.Err() != nil:
			return localImage{}, context.Cause(ctx)
		case errors.Is(err, exec.ErrNotFound):
			missing = append(missing, string(e))
		case !noSuchImage.MatchString(err.Error()):
			troubles = append(troubles, fmt.Sprintf("%s: %v", e, err))
		}
	}
	if len(missing) == len(candidates) {
		troubles = []string{"PATH has no " + strings.Join(missing, " or ")}
	}
	return localImage{}, &NotPresentError{ref, strings.Join(troubles, "; ")}
}

// shortID is the length of the IDs that the clients print.
const shortID = 12

// tagged returns the name without a digest that the image was asked for, or nothing. Without a tag, a client would save all of them.
func (l localImage) tagged() string {
	if l.byID || pinned(l.ref) {
		return ""
	}
	return withTag(l.ref)
}

func withTag(ref string) string {
	if hasTag(ref) {
		return ref
	}
	return ref + ":latest"
}

// readEngine returns one image, under the name that it was asked for. An engine leaves that out for a digest, or completes it in its own way.
func (s *Images) readEngine(ctx context.Context, local localImage, report Reporter) ([]*image, error) {
	var found []*image
	var err error
	if local.list != "" {
		found, err = s.readList(ctx, local, report)
	} else {
		found, err = s.save(ctx, local.engine, []string{cmp.Or(local.tagged(), local.ref)}, report)
	}
	if err != nil || local.byID || len(found) != 1 {
		return found, err
	}
	return found, found[0].addReference(local.ref)
}

// save reads the client's output, because a client that is a snap cannot write to the temporary directory.
func (s *Images) save(ctx context.Context, e engine, refs []string, report Reporter) ([]*image, error) {
	report.Printf("Reading %s from %s", strings.Join(refs, ", "), e)
	command, explain := e.command(ctx, append([]string{"save"}, refs...)...)
	archive, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		return nil, err
	}
	file, length, spoolErr := s.spool(archive, report)
	_ = archive.Close()
	if err := explain(command.Wait()); err != nil && spoolErr == nil {
		return nil, fmt.Errorf("%s save failed: %w", e, err)
	}
	if spoolErr != nil {
		return nil, spoolErr
	}
	return readTar(ctx, file, length)
}

// addFromEngines finds all images before it saves any. Docker saves those with a tag together, and so their common layers once.
func (s *Images) addFromEngines(ctx context.Context, refs []string, report Reporter) error {
	var locals []localImage
	for _, ref := range refs {
		local, err := findLocal(ctx, engines(), ref)
		switch {
		case err != nil:
			return err
		case local.byID:
			return fmt.Errorf("%s is the ID of an image, and pods need a name: give it one with %s tag", ref, local.engine)
		case !slices.Contains(locals, local):
			locals = append(locals, local)
		}
	}
	var together []string
	several := len(locals) > 1 && engine("docker").savesSeveral(ctx)
	for _, local := range locals {
		if several && local.engine == "docker" && local.tagged() != "" {
			together = append(together, local.tagged())
			continue
		}
		found, err := s.readEngine(ctx, local, report)
		if err := s.accept(local.ref, "", found, err, report); err != nil {
			return err
		}
	}
	if len(together) == 0 {
		return nil
	}
	found, err := s.save(ctx, "docker", together, report)
	return s.accept(strings.Join(together, ", "), "", found, err, report)
}

// readReference reads an image by its name, and prefers the registry to a local container engine. If both have the name,
// and the engine's image was never pushed, it returns an error: the job would otherwise test the registry's older code.
func (s *Images) readReference(ctx context.Context, sources *Sources, source string, report Reporter) ([]*image, error) {
	prefix, ref, _ := strings.Cut(source, ":")
	if e, explicit := engineTransports[prefix]; explicit && ref != "" && sources.Engine == EngineFallback {
		local, err := findLocal(ctx, []engine{e}, ref)
		if err != nil {
			other, otherErr := findLocal(ctx, engines(), ref)
			if otherErr == nil {
				err = fmt.Errorf("%w; %s", err, other.advice())
			}
			return nil, err
		}
		return s.readEngine(ctx, local, report)
	}
	if err := sources.refuseTransport(source); err != nil {
		return nil, err
	}
	found, err := readRegistry(ctx, sources, source, report)
	if sources.Engine != EngineFallback {
		return found, err
	}
	local, localErr := findLocal(ctx, engines(), source)
	_, lacks := errors.AsType[notSupplied](err)
	switch {
	case lacks && localErr != nil:
		return nil, fmt.Errorf("%w; %w", err, localErr)
	case lacks:
		return s.readEngine(ctx, local, report)
	case localErr != nil:
	case err != nil:
		return nil, fmt.Errorf("%w; %s", err, local.advice())
	case pinned(source) || found[0].hasID(ctx, local.id):
	case local.isServed(ctx, found[0].open):
		report.Printf("Warning: %s has another image of that name; %s", local.engine, local.advice())
	default:
		return nil, fmt.Errorf("%s has another image of this name that the registry did not serve, such as a newer build; "+
			"%s; to load the registry's, write %s@%s", local.engine, local.advice(), withTag(source), found[0].digests[0])
	}
	return found, err
}

// isServed reports whether the repository has the local image, which means that it was pulled or pushed earlier.
// A RepoDigest alone does not prove that, because podman and Docker's containerd store also give one to a local build.
func (l localImage) isServed(ctx context.Context, repository opener) bool {
	names, _ := l.engine.output(ctx, "image", "inspect", "-f", "{{ range .RepoDigests }}{{ . }} {{ end }}", l.ref)
	for name := range strings.FieldsSeq(names) {
		_, text, _ := strings.Cut(name, "@")
		if digest, err := v1.NewHash(text); err == nil {
			if manifest, err := repository(ctx, v1.Descriptor{MediaType: types.OCIManifestSchema1, Digest: digest}); err == nil {
				return manifest.Close() == nil
			}
		}
	}
	return false
}

func (l localImage) advice() string {
	for prefix, e := range engineTransports {
		if e == l.engine {
			return fmt.Sprintf("to load the image that %s has, write %s:%s", e, prefix, l.ref)
		}
	}
	return fmt.Sprintf("to load the image that %s has, load the output of %[1]s save %s", l.engine, l.ref)
}

// hasID reports whether an engine's image is this one. An ID is the digest of a configuration, or with containerd's
// image store that of a manifest or an index.
func (im *image) hasID(ctx context.Context, id string) bool {
	if slices.ContainsFunc(im.digests, func(digest v1.Hash) bool { return digest.Hex == id }) {
		return true
	}
	for _, v := range im.variants {
		// Registries limit the requests for manifests, and an engine pulls its own architecture.
		foreign := v.Platform != nil && v.Platform.Architecture != runtime.GOARCH
		if foreign && len(im.variants) > 1 {
			continue
		}
		c, err := im.content(ctx, v.Descriptor)
		if err == nil && slices.Contains([]string{c.config.Digest.Hex, v.Digest.Hex}, id) {
			return true
		}
	}
	return false
}
