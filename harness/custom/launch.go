package custom

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/templates"
	"rift/internal/base/lists"
	"rift/internal/objectstore/control"
	"rift/internal/systemfile"
)

// shell runs scripts. An image built from a program gets the host's shell.
const shell = "/bin/sh"

// Launch returns how to start a node.
func (s *System) Launch(n harness.Node, all []harness.Node, t history.Test) (harness.Launch, error) {
	role := s.role(n, t)
	if role.Service != "" {
		self, err := os.Executable()
		return harness.Launch{Program: self, Args: append([]string{control.Word, n.IP.String(), ReadyKey}, role.Buckets...)}, err
	}
	v, err := s.variables(n, all, t)
	if err != nil {
		return harness.Launch{}, err
	}
	if s.file.Kubernetes != nil {
		return s.launchPods(role, v)
	}
	alike := s.ofRole(role.Name, all, t)
	if role.First.IsZero() || alike[0].Name != n.Name {
		l, err := s.launch(role, role.Run, v, t)
		return l, errors.Join(err, s.compose(&l, n, all, t))
	}
	first, err := s.launch(role, role.First, v, t)
	if err != nil || len(alike) == 1 && role.Run.IsZero() {
		return first, err
	}
	if len(alike) > 1 {
		v["FIRST"] = alike[1].IP.String() // after losing its data, it must join the others
	}
	l, err := s.launch(role, role.Run, v, t)
	l.First, l.FirstAgain = &first, len(alike) == 1
	return l, err
}

// launch returns how to start a node of role r with command c.
func (s *System) launch(r systemfile.Role, c systemfile.Command, v map[string]string, t history.Test) (l harness.Launch, err error) {
	l = harness.Launch{Program: r.Program, Image: s.image(r), User: r.User, Stop: r.Stop, Env: environment(v), Names: r.Names, Volumes: r.Volumes}
	if root, unpacked := strings.CutSuffix(filepath.Dir(r.Program), "/usr/bin"); unpacked {
		l.Root = root // of an unpacked package, which has libraries of its own
	}
	if l.Texts, err = texts(r, v); err != nil {
		return l, err
	}
	if s.file.Templates == systemfile.InImages {
		maps.Copy(l.Texts, templates.NodeFiles())
	}
	if l.Container, err = containerOptions(r); err != nil {
		return l, err
	}
	if r.Program != "" && s.needsShell(r) {
		l.Files = map[string]string{shell: shell}
	}
	if r.Entrypoint != "" {
		l.Program = "image:" + r.Entrypoint
	}
	if c.Script != "" {
		return scripted(l, c.Script, v["PROGRAM"], t), nil
	}
	l.Args, err = expandAll(c.Args, v)
	return l, err
}

// scripted returns l, changed to run a script instead of the program.
func scripted(l harness.Launch, script, program string, t history.Test) harness.Launch {
	switch {
	case l.Image != "":
		l.Program = "image:" + shell
	case t.Cluster == "docker", t.Cluster == harness.SSH:
		l.Files[program] = l.Program
		l.Program = "image:" + shell
	default:
		l.Program = shell
	}
	l.Args = []string{"-c", script}
	return l
}

// needsShell reports whether any command for the role's nodes is a shell script.
func (s *System) needsShell(r systemfile.Role) bool {
	commands := []systemfile.Command{r.Run, r.First, r.Ready, s.file.Init, s.file.Setup}
	for _, f := range s.file.Faults {
		commands = append(commands, f.Inject, f.Heal, f.Prove)
	}
	commands = append(commands, s.members().Run)
	for _, a := range s.file.Actions() {
		if a.OnNode {
			commands = append(commands, a.Run)
		}
	}
	if b := s.file.Backup; b != nil && !b.Save[len(b.Save)-1].Run.IsZero() {
		return true // see onlyOutput
	}
	for _, steps := range s.file.Procedures() {
		for _, step := range steps {
			commands = append(commands, step.Run)
		}
	}
	return slices.ContainsFunc(commands, func(c systemfile.Command) bool { return c.Script != "" })
}

// texts returns the text files of a role, with their variables replaced.
func texts(r systemfile.Role, v map[string]string) (map[string]string, error) {
	files := make(map[string]string)
	for _, path := range slices.Sorted(maps.Keys(r.Files)) {
		to, wrongPath := systemfile.Expand(path, v)
		text, wrongText := systemfile.Expand(r.Files[path], v)
		if err := errors.Join(wrongPath, wrongText); err != nil {
			return nil, fmt.Errorf("files: %s: %w", path, err)
		}
		files[to] = text
	}
	return files, nil
}

// environment returns variables as a process gets them.
func environment(v map[string]string) []string {
	return lists.Map(slices.Sorted(maps.Keys(v)), func(name string) string { return name + "=" + v[name] })
}

func expandAll(args []string, v map[string]string) (expanded []string, err error) {
	for _, arg := range args {
		to, wrong := systemfile.Expand(arg, v)
		expanded, err = append(expanded, to), errors.Join(err, wrong)
	}
	return expanded, err
}
