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
	dockerclient "github.com/docker/docker/client"

	"rift/harness"
	"rift/harness/internal/docker"
	"rift/internal/debian"
	"rift/internal/sshconn"
	"rift/internal/systemfile"
	"rift/internal/usage"
)

// imageOf says in words which image the nodes of a role run; empty if they run a program.
func imageOf(r systemfile.Role) string {
	switch {
	case r.Image != "":
		return r.Image
	case r.Dockerfile != "":
		return "dockerfile " + r.Dockerfile
	case len(r.Debian) > 0:
		return "debian " + strings.Join(r.Debian, " ")
	}
	return ""
}

// Images returns the digests of the images that nodes run, by what the file says of them, as far as
// they have been found.
func (s *System) Images() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.images)
}

// UseImages has nodes run the images that another run has used.
func (s *System) UseImages(digests map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.images, s.recorded = maps.Clone(digests), true
}

// Provide finds the images that nodes run in containers, and makes or gets those that the engine
// lacks. That can take minutes. A local cluster has no images.
func (s *System) Provide(ctx context.Context, cluster string, progress io.Writer) error {
	if err := s.checkKubernetes(cluster); err != nil {
		return err
	}
	wanted := make(map[string]systemfile.Role)
	for _, r := range s.file.Roles {
		for i := range max(1, len(r.Each)) {
			if name := imageOf(r.Node(i)); name != "" {
				wanted[name] = r.Node(i)
			}
			if other := versionOf(r.Node(i), s.file.Upgrade); s.file.Upgrade != "" && r.Name == s.file.Clients && imageOf(other) != "" {
				wanted[imageOf(other)] = other
			}
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	first := slices.Min(slices.Collect(maps.Keys(wanted)))
	if sshconn.Relayed() {
		return fmt.Errorf("the nodes of %s run in containers (%s), for which --cluster ssh needs root on this machine", s.Name(), first)
	}
	engine, err := harness.DockerEngine(ctx)
	if err != nil {
		return fmt.Errorf("the nodes of %s run in containers (%s): %w; start Docker, and join the group docker if you are not root", s.Name(), first, err)
	}
	defer engine.Close()
	if cluster != "docker" && cluster != harness.SSH {
		return usage.Errorf("--cluster: %s given, and the nodes of %s run in containers (%s); use --cluster docker", cluster, s.Name(), first)
	}
	found := make(map[string]string)
	for name, role := range wanted {
		if found[name], err = s.provide(ctx, engine, role, progress); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.images = found
	return nil
}

// provide returns the digest of the image of a role.
func (s *System) provide(ctx context.Context, engine *dockerclient.Client, r systemfile.Role, progress io.Writer) (digest string, err error) {
	if digest, recorded := s.recordedImage(imageOf(r)); recorded {
		if _, err := engine.ImageInspect(ctx, digest); err != nil {
			return "", fmt.Errorf("the recorded run used the image %.19s, which the engine does not have any more; make a new run from %s", digest, s.file.Path)
		}
		return digest, nil
	}
	name := r.Image
	switch {
	case r.Dockerfile != "":
		fmt.Fprintf(progress, "building the image of %s\n", r.Dockerfile)
		return docker.BuildDockerfile(ctx, engine, r.Dockerfile)
	case len(r.Debian) > 0:
		if name, err = debian.Image(ctx, engine, r.Debian, progress); err != nil {
			return "", err
		}
	}
	seen, err := engine.ImageInspect(ctx, name)
	if errdefs.IsNotFound(err) {
		fmt.Fprintf(progress, "pulling the image %s\n", name)
		if pulled := docker.Pull(ctx, engine, name); pulled != nil {
			return "", fmt.Errorf("the engine does not have this image, and cannot get it: %w", pulled)
		}
		seen, err = engine.ImageInspect(ctx, name)
	}
	return seen.ID, err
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
	name := imageOf(r)
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.images[name], name)
}
