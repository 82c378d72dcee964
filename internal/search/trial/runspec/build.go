package runspec

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
)

// Digest returns the SHA-256 of a file, in hex.
func Digest(path string) (string, error) { return digestOf(path) }

// FilesOf returns the absolute paths of the files that a system is made of, as far as they are
// known without running it.
func FilesOf(s harness.System, o Options) []string {
	files := []string{o.Program, o.Upgrade, o.UpgradeFrom}
	if c, ok := s.(*custom.System); ok {
		f := c.File()
		for _, path := range programsOf(&f) {
			files = append(files, *path)
		}
		inputs, _ := inputsOf(f)
		files = append(append(files, f.Path), inputs...)
	} else if l, err := s.Launch(harness.Node{}, []harness.Node{{}}, history.Test{Nodes: 1}); err == nil {
		files = append(files, l.Program)
	}
	for i, path := range files {
		files[i] = absolute(path)
	}
	return slices.DeleteFunc(files, func(path string) bool { return !isFile(path) })
}

// clientRole returns the role whose nodes serve clients, or the zero value if there is no file.
func clientRole(s harness.System) (r systemfile.Role) {
	if c, ok := s.(*custom.System); ok {
		r = lists.First(c.File().Roles, func(r systemfile.Role) bool { return r.Name == c.File().Clients })
	}
	return r
}

// RunsImage reports whether the nodes that serve clients run in an image.
func RunsImage(s harness.System) bool { return clientRole(s).ImageName() != "" }

// IsInstalled reports whether those nodes run software that the project does not build.
func IsInstalled(s harness.System) bool {
	r := clientRole(s)
	return len(r.Debian) > 0 || r.Program != "" && isInstalled(r.Program, absolute("."))
}

// NodesRun returns the path of those nodes' program, or the name of their image. program is the one
// that replaces the system's own, or "".
func NodesRun(s harness.System, program string) string {
	r := clientRole(s)
	if name := cmp.Or(absolute(program), absolute(r.Program), r.ImageName()); name != "" {
		return name
	}
	return cmp.Or(FilesOf(s, Options{})...)
}

// Describe is like [NodesRun], but adds the checksum of a program.
func Describe(s harness.System, program string) string {
	name := NodesRun(s, program)
	if sum, err := digestOf(name); err == nil && filepath.IsAbs(name) {
		return fmt.Sprintf("%s (SHA-256 %.12s)", name, sum)
	}
	return name
}

// SameFile reports whether two paths lead to one file.
func SameFile(a, b string) bool {
	first, firstErr := os.Stat(a)
	second, secondErr := os.Stat(b)
	return firstErr == nil && secondErr == nil && os.SameFile(first, second)
}

// WithImage returns a system that [RunsImage] with another one, in all roles that share it.
func WithImage(s harness.System, image string) (harness.System, error) {
	f, own := s.(*custom.System).File(), clientRole(s).ImageName()
	var replace func(systemfile.Role) systemfile.Role
	replace = func(r systemfile.Role) systemfile.Role {
		if r.ImageName() == own {
			r.Image, r.Pin, r.Dockerfile, r.Build, r.Debian = image, "", "", nil, nil
		}
		for _, roles := range []*[]systemfile.Role{&r.Each, &r.Before, &r.After} {
			if *roles != nil {
				*roles = lists.Map(*roles, replace)
			}
		}
		return r
	}
	f.Roles = lists.Map(f.Roles, replace)
	return custom.New(f)
}
