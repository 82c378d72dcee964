package custom

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/internal/templates"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
)

// variables returns what commands, templates and addresses may use on a node.
func (s *System) variables(n harness.Node, all []harness.Node, t history.Test) (map[string]string, error) {
	role := s.role(n, t)
	v := s.facts(n, all, t)
	var peers, others []string
	for _, p := range s.ofRole(role.Name, all, t) {
		address, err := systemfile.Expand(role.Address, s.facts(p, all, t))
		if err != nil {
			return nil, fmt.Errorf("address: %w", err)
		}
		if peers = append(peers, address); p.Name != n.Name {
			others = append(others, address)
		}
	}
	v["PEERS"], v["OTHERS"] = strings.Join(peers, ","), strings.Join(others, ",")
	for _, r := range s.file.Roles {
		if r.Name != "" {
			v[systemfile.VariableFor(r.Name)] = joinIPs(s.ofRole(r.Name, all, t))
		}
	}
	maps.Copy(v, s.file.ObjectVariables(v[systemfile.VariableFor(s.file.ObjectStore())]))
	maps.Copy(v, s.file.OptionVariables(t.Options))
	if s.file.Templates == systemfile.InImages {
		maps.Copy(v, templates.NodeEnv())
	}
	// Last, since a program may know a variable of the same name.
	for _, name := range slices.Sorted(maps.Keys(role.Env)) {
		value, err := systemfile.Expand(role.Env[name], v)
		if err != nil {
			return nil, fmt.Errorf("env %s: %w", name, err)
		}
		v[name] = value
	}
	return v, nil
}

// facts returns the built-in variables, which the system file does not define.
func (s *System) facts(n harness.Node, all []harness.Node, t history.Test) map[string]string {
	role := s.role(n, t)
	alike := s.ofRole(role.Name, all, t)
	return map[string]string{
		"NAME": n.Name, "INDEX": strings.TrimPrefix(n.Name, "n"), "IP": n.IP.String(), "DATA": n.Data, "ROLE": role.Name,
		"NODES": strconv.Itoa(len(alike)), "IPS": joinIPs(alike), "FIRST": alike[0].IP.String(),
		"PROGRAM": programPath(role, n, t),
	}
}

// programPath returns the path under which a node sees its role's program.
func programPath(r systemfile.Role, n harness.Node, t history.Test) string {
	switch {
	case r.Program == "":
		return ""
	case t.Cluster == "docker":
		return "/" + filepath.Base(r.Program)
	}
	path, err := filepath.Abs(r.Program)
	if err != nil {
		return r.Program
	}
	if t.Cluster == harness.SSH {
		return host.CopyPath(n, path)
	}
	return path
}

// ofRole returns the nodes of a role.
func (s *System) ofRole(role string, all []harness.Node, t history.Test) []harness.Node {
	return slices.DeleteFunc(slices.Clone(all), func(n harness.Node) bool { return s.role(n, t).Name != role })
}

func joinIPs(nodes []harness.Node) string {
	return lists.Join(nodes, ",", func(n harness.Node) string { return n.IP.String() })
}
