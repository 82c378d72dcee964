// Package starter implements rift init. It writes the starter files for testing a store: a system
// file, a client template and a GitHub Actions workflow. It infers what it can from the user's
// directory.
package starter

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
)

// A Plan holds the settings for the starter files.
type Plan struct {
	Name string // of the system, and of its file without .yaml
	// Field is one of Sources, and Value is its value.
	Field, Value string
	Build        string   // command that builds the program; may be empty
	Run          []string // arguments of a node; may be empty
	First        []string // arguments of the first node of a new cluster; empty: like the others
	Service      string   // Compose service that clients connect to; may be empty
	Port         int      // 0: the protocol's default
	Client       string   // the name of one of Clients
	Workflow     bool     // whether to write a workflow for GitHub
	Subdirectory string   // where the files go, from the top of their Git repository; may be empty
	Calls        string   // the lines for the grpc client, if a .proto file suggests any
	// Database is the Compose service that an application's checks can query, if there is one.
	Database systemfile.Service
}

// Sources are the system file fields that specify what a node runs.
var Sources = []string{"program", "image", "dockerfile", "debian", "compose"}

// A File is a starter file.
type File struct {
	Path string // relative to the target directory
	Doc  string // what it is for
	Text string
}

// Absent returns an error if any of the paths exists in dir.
func Absent(dir string, paths ...string) error {
	var there []string
	for _, path := range paths {
		path = filepath.Join(dir, path)
		if _, err := os.Lstat(path); err == nil {
			there = append(there, path)
		}
	}
	if len(there) > 0 {
		return usage.Errorf("will not overwrite %s; delete it, or choose another --name", strings.Join(there, ", "))
	}
	return nil
}

// Write creates the files in dir. If any of them exists, it writes none.
func Write(dir string, files []File) error {
	paths := lists.Map(files, func(f File) string { return f.Path })
	if err := Absent(dir, paths...); err != nil {
		return err
	}
	for _, f := range files {
		path := filepath.Join(dir, f.Path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(f.Text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// Choose overrides what the nodes run, and resets the settings that depend on that.
func (p *Plan) Choose(dir, field, value string) {
	if p.Field == field && filepath.Clean(p.Value) == filepath.Clean(value) {
		return
	}
	*p = Plan{Name: p.Name, Field: field, Value: value, Client: p.usualClient(), Calls: p.Calls, Port: 8080, Workflow: p.Workflow, Subdirectory: p.Subdirectory}
	switch field {
	case "program":
		p.Name = systemfile.NameFor(filepath.Base(value))
	case "compose":
		if all, err := systemfile.Services(filepath.Join(dir, value)); err == nil && len(all) > 0 {
			p.serve(all)
		}
	}
}

// ChooseService selects the Compose service that clients connect to.
func (p *Plan) ChooseService(dir, name string) error {
	if p.Field != "compose" {
		return usage.Errorf("--service %s needs a Compose file", name)
	}
	all, err := systemfile.Services(filepath.Join(dir, p.Value))
	if err != nil {
		return err
	}
	var names []string
	for _, s := range all {
		names = append(names, s.Name)
		names = append(names, s.Nodes...)
	}
	slices.Sort(names)
	if err := usage.OneOf("--service", name, slices.Compact(names)); err != nil {
		return err
	}
	p.Service = name
	p.serve(all)
	return nil
}

// Check returns a usage error if the plan is incomplete or invalid.
func (p Plan) Check() error {
	if !slices.Contains(Sources, p.Field) || p.Value == "" {
		return usage.Errorf("cannot tell from the directory what a node should run; use --%s",
			strings.Join(Sources[:len(Sources)-1], ", --")+" or --"+Sources[len(Sources)-1])
	}
	if p.Field == "debian" && len(p.Run) == 0 {
		return usage.Errorf("--debian needs --args with the program and its arguments")
	}
	if p.Field == "debian" && strings.HasPrefix(p.Run[0], "-") {
		return usage.Errorf("invalid --args %s: with --debian, it must start with the program", p.Run[0])
	}
	if err := usage.OneOf("--client", p.Client, Clients()); err != nil {
		return err
	}
	if p.Port < 0 || p.Port > 65535 {
		return usage.Errorf("invalid --port %d: must be 1 to 65535", p.Port)
	}
	return nil
}
