package custom

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/internal/systemfile"
)

var _ harness.Versioned = (*System)(nil)

// Upgrade returns the upgrade version in the system file.
func (s *System) Upgrade() string { return s.file.Upgrade }

// UseVersions names the other versions that the nodes will run, so that Provide obtains their
// images.
func (s *System) UseVersions(versions []string) { s.versions = versions }

// versionOf returns a role whose nodes run another version: another program, image, Dockerfile or
// Debian packages, as the file has it.
func versionOf(r systemfile.Role, version string) systemfile.Role {
	switch {
	case r.Program != "":
		r.Program = version
	case r.Image != "":
		r.Image, r.Pin = version, ""
	case r.Dockerfile != "":
		if r.Dockerfile = version; r.Build != nil {
			build := *r.Build
			build.Context, build.Inline, r.Build = "", "", &build
		}
	default:
		r.Debian = strings.Fields(version)
	}
	return r
}

// LaunchVersion returns l, changed to run the given version.
func (s *System) LaunchVersion(l harness.Launch, version string) (harness.Launch, error) {
	now := s.now()
	i := slices.IndexFunc(now.all, func(n harness.Node) bool { return slices.Contains(l.Env, "NAME="+n.Name) })
	if i < 0 {
		return l, fmt.Errorf("version %s: cannot tell which node should run it", version)
	}
	role := versionOf(s.role(now.all[i], now.test), version)
	if err := s.find(role); err != nil {
		return l, err
	}
	other := &System{file: s.file, driver: s.driver, images: s.Images(), run: now}
	other.file.Roles = slices.Clone(s.file.Roles)
	for j, r := range other.file.Roles {
		if r.Name == role.Name {
			role.Each, role.Nodes = nil, r.Nodes
			other.file.Roles[j] = role
		}
	}
	return other.Launch(now.all[i], now.all, now.test)
}

// imageTime limits building the image of a version that was not requested before the run.
const imageTime = 5 * time.Minute

// find builds or pulls a role's image, unless it is already known.
func (s *System) find(r systemfile.Role) error {
	name := r.ImageName()
	if _, known := s.Images()[name]; known || name == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), imageTime)
	defer cancel()
	engine, err := harness.DockerEngine(ctx)
	if err != nil {
		return err
	}
	defer engine.Close()
	seen, err := s.provide(ctx, engine, r, io.Discard)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.images = maps.Clone(s.images)
	s.images[name] = seen.ID
	return nil
}
