package custom

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/image"
	dockerclient "github.com/docker/docker/client"

	"rift/harness"
	"rift/harness/custom/process"
	"rift/harness/internal/docker"
	"rift/internal/base/cli/usage"
	"rift/internal/base/container/debian"
	"rift/internal/base/container/dockerfile"
	"rift/internal/base/remote/sshconn"
	"rift/internal/systemfile"
)

// Images returns the digests of the images resolved so far, by their name in the system file.
func (s *System) Images() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.images)
}

// ClientImage returns the digest of the image in which the client program runs, once Provide has
// found it. It returns "" if the client runs on this machine.
func (s *System) ClientImage() string {
	if !s.file.Client.InImage {
		return ""
	}
	return s.Images()[s.file.ClientImage()]
}

// UseClientImage gives the client program the files of that image.
func (s *System) UseClientImage(i process.Image) {
	if d, ok := s.driver.(*process.Driver); ok {
		d.Image = i
	}
}

// UnpackedClient returns what UseClientImage was given.
func (s *System) UnpackedClient() process.Image {
	if d, ok := s.driver.(*process.Driver); ok {
		return d.Image
	}
	return process.Image{}
}

// UseImages pins the nodes to the images of an earlier run.
func (s *System) UseImages(digests map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.images, s.recorded = maps.Clone(digests), true
}

// Provide resolves the nodes' container images, building or pulling any that the engine lacks. This
// can take minutes. A local cluster has no images.
func (s *System) Provide(ctx context.Context, cluster string, progress io.Writer) error {
	if err := s.checkKubernetes(cluster); err != nil {
		return err
	}
	wanted := make(map[string]systemfile.Role)
	for _, r := range s.file.Containers() {
		wanted[r.ImageName()] = r
		for _, version := range append([]string{s.file.Upgrade}, s.versions...) {
			if other := versionOf(r, version); version != "" && r.Name == s.file.Clients {
				wanted[other.ImageName()] = other
			}
		}
	}
	delete(wanted, "")
	if len(wanted) == 0 {
		return nil
	}
	first := slices.Min(slices.Collect(maps.Keys(wanted)))
	if sshconn.Relayed() {
		return fmt.Errorf("the nodes of %s run in containers (%s), so --cluster ssh needs root on this machine", s.Name(), first)
	}
	engine, err := harness.DockerEngine(ctx)
	if err != nil {
		return fmt.Errorf("the nodes of %s run in containers (%s): %w; start Docker, and join the docker group if you are not root", s.Name(), first, err)
	}
	defer engine.Close()
	if cluster != "docker" && cluster != harness.SSH {
		return usage.Errorf("invalid --cluster %s: the nodes of %s run in containers (%s); use --cluster docker", cluster, s.Name(), first)
	}
	found, digests := make(map[string]image.InspectResponse), make(map[string]string)
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if found[name], err = s.provide(ctx, engine, wanted[name], progress); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		digests[name] = found[name].ID
	}
	s.mu.Lock()
	s.images = digests
	s.mu.Unlock()
	return s.learn(found)
}

// provide returns the image of a role. In a replay that is the recorded one. If the engine lacks
// it, it is pulled or built again, with a warning if it differs.
func (s *System) provide(ctx context.Context, engine *dockerclient.Client, r systemfile.Role, progress io.Writer) (image.InspectResponse, error) {
	digest, recorded := s.recordedImage(r.ImageName())
	if !recorded {
		return obtain(ctx, engine, r, progress)
	}
	seen, err := engine.ImageInspect(ctx, digest)
	if err != nil && r.Pin != "" {
		seen, err = pull(ctx, engine, systemfile.Role{Image: r.Pin, Platform: r.Platform}, progress)
	}
	if err != nil {
		seen, err = obtain(ctx, engine, r, progress)
	}
	if err != nil {
		return seen, fmt.Errorf("the recorded run used image %.19s, which the engine no longer has and cannot replace: %w", digest, err)
	}
	if seen.ID != digest {
		warning := fmt.Sprintf("%s: the recorded run used image %.19s, which the engine does not have; "+
			"this run uses %.19s, which may behave differently", r.ImageName(), digest, seen.ID)
		s.file.Warnings = append(slices.Clip(s.file.Warnings), warning)
	}
	return seen, nil
}

// obtain builds or pulls the image of a role.
func obtain(ctx context.Context, engine *dockerclient.Client, r systemfile.Role, progress io.Writer) (seen image.InspectResponse, err error) {
	switch {
	case r.Dockerfile != "":
		fmt.Fprintf(progress, "building an image from %s\n", r.Dockerfile)
		var f dockerfile.File
		if f, err = dockerfile.Read(r.Dockerfile, r.Build); err == nil {
			r.Image, err = docker.Build(ctx, engine, f, r.Platform)
		}
	case len(r.Debian) > 0:
		r.Image, err = debian.Image(ctx, engine, r.Debian, progress)
	default:
		return pull(ctx, engine, r, progress)
	}
	if err != nil {
		return seen, err
	}
	return engine.ImageInspect(ctx, r.Image)
}

// pull pulls the image of a role, unless the engine has it for the role's platform.
func pull(ctx context.Context, engine *dockerclient.Client, r systemfile.Role, progress io.Writer) (image.InspectResponse, error) {
	seen, err := engine.ImageInspect(ctx, r.Image)
	if !errdefs.IsNotFound(err) && (err != nil || isFor(seen, r.Platform)) {
		return seen, err
	}
	fmt.Fprintf(progress, "pulling image %s\n", r.Image)
	if err := docker.Pull(ctx, engine, r.Image, r.Platform); err != nil {
		return seen, fmt.Errorf("the image is not available locally and cannot be pulled: %w", err)
	}
	return engine.ImageInspect(ctx, r.Image)
}

// isFor reports whether an image has the architecture of a platform, which may be empty.
func isFor(seen image.InspectResponse, platform string) bool {
	parts := strings.Split(strings.NewReplacer("x86_64", "amd64", "x86-64", "amd64", "aarch64", "arm64").Replace(platform), "/")
	return platform == "" || platform == seen.Os || slices.Contains(parts, seen.Architecture)
}

func (s *System) recordedImage(name string) (digest string, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	digest, ok = s.images[name]
	return digest, ok && s.recorded
}

// image returns the image that a node of a role runs, by its digest once that is known; empty if
// the node runs a program.
func (s *System) image(r systemfile.Role) string {
	name := r.ImageName()
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.images[name], name)
}
