package systemfile

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// InImages is the [File.Templates] of a system whose nodes have the test templates, in
// [TemplatesDir].
const InImages = "images"

// TemplatesDir is where an image has Antithesis test templates.
const TemplatesDir = "/opt/antithesis/test/v1"

// LocalTemplates returns the directory of the file's test templates, or "" if they are in the
// images or there are none.
func (f File) LocalTemplates() string {
	if f.Templates == "" || f.Templates == InImages {
		return ""
	}
	return filepath.Join(filepath.Dir(f.Path), f.Templates)
}

// testTemplates checks the test templates.
func (r *reader) testTemplates(f *File) {
	switch dir := f.LocalTemplates(); {
	case f.Templates == "":
	case f.Kubernetes != nil:
		r.Errorf("templates", "not supported with kubernetes")
	case filepath.IsAbs(f.Templates):
		r.Errorf("templates", "invalid value %q: must be relative to this file, or %s for %s in the nodes' images", f.Templates, InImages, TemplatesDir)
	case dir != "":
		if _, err := os.ReadDir(dir); err != nil {
			r.Errorf("templates", "must be a directory of commands, or %s: %v", InImages, err)
		}
	case !slices.ContainsFunc(f.Roles, func(role Role) bool { return role.ImageName() != "" }):
		r.Errorf("templates", "invalid value %s: no node runs an image; name the directory that has the commands", InImages)
	}
	if f.Templates != "" { // a command may run for long, so its end says nothing about a recovery
		f.Pace = cmp.Or(f.Pace, "0s")
	}
}

// hasTemplates reports whether a service seems to have test templates: its settings or its
// Dockerfile mention their directory.
func (c *composition) hasTemplates() bool {
	mentions := func(s types.ServiceConfig) bool {
		text := fmt.Sprint(s.Entrypoint, s.Command, s.Volumes)
		if b := s.Build; b != nil {
			text += b.DockerfileInline + configuration(filepath.Join(b.Context, b.Dockerfile))
		}
		return strings.Contains(text, "/opt/antithesis/")
	}
	return slices.ContainsFunc(c.inOrder(), func(name string) bool { return mentions(c.project.Services[name]) })
}
