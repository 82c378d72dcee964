package templates

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/internal/systemfile"
)

// The prefixes of the kinds of command.
const (
	first      = "first_"
	parallel   = "parallel_driver_"
	serial     = "serial_driver_"
	singleton  = "singleton_driver_"
	anytime    = "anytime_"
	eventually = "eventually_"
	finally    = "finally_"
)

var prefixes = []string{first, parallel, serial, singleton, anytime, eventually, finally}

// A command is an executable file of a template.
type command struct {
	path string
	node string // where it runs; empty: beside the clients
}

func (c command) name() string { return filepath.Base(c.path) }

func (c command) is(kinds ...string) bool {
	return slices.ContainsFunc(kinds, func(prefix string) bool { return strings.HasPrefix(c.name(), prefix) })
}

// A template is the commands that one run picks from.
type template []command

func (t template) only(kinds ...string) template {
	return slices.DeleteFunc(slices.Clone(t), func(c command) bool { return !c.is(kinds...) })
}

// listScript prints the executable files of the templates in an image.
const listScript = `for f in ` + systemfile.TemplatesDir + `/*/*; do if [ -f "$f" ] && [ -x "$f" ]; then echo "$f"; fi; done`

// find returns all templates that have something to run, sorted by name. Commands with the same
// directory form one, even on different nodes.
func (s *Script) find(ctx context.Context) (usable []template, err error) {
	var all []command
	where := s.local
	if where != "" {
		all, err = findLocal(s.local)
	} else {
		where = systemfile.TemplatesDir + "/* of any node that has /bin/sh"
		all = s.findOnNodes(ctx)
	}
	byDir := make(map[string]template)
	for _, c := range all {
		if dir := filepath.Dir(c.path); c.is(prefixes...) && !strings.HasPrefix(filepath.Base(dir), "helper_") {
			byDir[dir] = append(byDir[dir], c)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		if t := byDir[dir]; len(t.only(parallel, serial, singleton, anytime)) > 0 {
			usable = append(usable, t)
		}
	}
	if len(usable) == 0 {
		err = cmp.Or(err, fmt.Errorf("no test commands: %s must have an executable file whose name starts with %s, %s, %s or %s",
			where, parallel, serial, singleton, anytime))
	}
	return usable, err
}

func (s *Script) findOnNodes(ctx context.Context) (all []command) {
	for _, n := range s.Nodes {
		listed, err := s.Exec(ctx, n.Name, []string{shell, "-c", listScript}, nil)
		if err != nil { // it has no shell
			continue
		}
		for line := range strings.Lines(string(listed)) {
			all = append(all, command{strings.TrimSuffix(line, "\n"), n.Name})
		}
	}
	return all
}

// findLocal returns the commands in a directory and in those directly below it.
func findLocal(dir string) (all []command, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	for dirs, i := []string{dir}, 0; i < len(dirs); i++ {
		entries, err := os.ReadDir(dirs[i])
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			c := command{path: filepath.Join(dirs[i], e.Name())}
			switch info, err := os.Stat(c.path); {
			case err == nil && info.IsDir() && i == 0:
				dirs = append(dirs, c.path)
			case err != nil || info.IsDir() || !c.is(prefixes...):
			case info.Mode()&0o111 == 0:
				return nil, fmt.Errorf("the test command %s is not executable; run chmod +x on it", c.path)
			default:
				all = append(all, c)
			}
		}
	}
	return all, nil
}
