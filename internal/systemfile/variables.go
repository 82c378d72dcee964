package systemfile

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"

	"rift/internal/base/cli/nearest"
	"rift/internal/base/lists"
	"rift/internal/base/secret"
	"rift/internal/base/yamlconf"
)

// reference matches $$, $NAME and ${NAME}. Any other dollar sign is literal.
var reference = regexp.MustCompile(`\$(\$|[A-Za-z_][A-Za-z0-9_]*|\{[^{}]*\})`)

// Expand replaces each $NAME and ${NAME} in text with the variable's value, and $$ with a dollar
// sign. The error names every unknown variable.
func Expand(text string, variables map[string]string) (string, error) {
	var errs []error
	expanded := reference.ReplaceAllStringFunc(text, func(found string) string {
		name := strings.Trim(found[1:], "{}")
		if name == "$" {
			return "$"
		}
		value, known := variables[name]
		if !known {
			errs = append(errs, unknownVariable(found, slices.Sorted(maps.Keys(variables))))
		}
		return value
	})
	return expanded, errors.Join(errs...)
}

// unknownVariable returns the error for a variable that does not exist.
func unknownVariable(found string, allowed []string) error {
	name := strings.Trim(found, "${}")
	if secret.IsName(name) && name == VariableFor(name) && nearest.Name(name, allowed) == "" {
		return fmt.Errorf("unknown variable %s; set it in the environment, or write $$ for a literal dollar sign", found)
	}
	return fmt.Errorf("unknown variable %s%s; write $$ for a literal dollar sign", found, yamlconf.Hint(name, allowed))
}

// unknownVariables returns the variables in text that are not allowed, and their lines, from 0.
func unknownVariables(text string, allowed []string) (found []string, lines []int) {
	for _, at := range reference.FindAllStringIndex(text, -1) {
		name := text[at[0]:at[1]]
		if name != "$$" && !slices.Contains(allowed, strings.Trim(name, "${}")) {
			found, lines = append(found, name), append(lines, strings.Count(text[:at[0]], "\n"))
		}
	}
	return found, lines
}

// VariableFor returns the name of the variable of an option, a role or an argument.
func VariableFor(name string) string { return strings.ToUpper(strings.ReplaceAll(name, "-", "_")) }

// RequestVariables returns the variables, other than options, that a function's request may use.
// Each has a base64-encoded counterpart whose name ends in _BASE64.
func RequestVariables(function string) (all []string) {
	names := []string{"KEY", "VALUE"}
	switch function {
	case "cas":
		names = append(names, "OLD", "NEW", "VERSION")
	case "create":
		names = append(names, "OLD", "NEW")
	}
	for _, name := range names {
		all = append(all, name, name+"_BASE64")
	}
	return all
}

// Unique is the variable that has another number in each request.
const Unique = "UNIQUE"

// withUnique adds [Unique] to some variables, unless the request is zero.
func (q Request) withUnique(variables []string) []string {
	if q.Path == "" {
		return variables
	}
	return lists.AddOnce(slices.Clip(variables), Unique)
}

// UsesKey reports whether the request, or the place of its value, depends on the operation's key.
func (q Request) UsesKey() bool {
	texts := append(slices.Collect(maps.Values(q.Headers)), q.Path, q.Body, q.Value)
	return mentions(texts, "KEY") || mentions(texts, "KEY_BASE64")
}

// JoinsFirst reports whether the role's other nodes depend on its first one when they start.
func (r Role) JoinsFirst() bool {
	texts := slices.Concat(r.Run.Args, []string{r.Run.Script}, slices.Collect(maps.Values(r.Env)), slices.Collect(maps.Values(r.Files)))
	return !r.First.IsZero() || mentions(texts, "FIRST")
}

// programDir matches the ways in which a script names the directory of its program.
var programDir = regexp.MustCompile(`\$\{PROGRAM%/|dirname +(-- +)?"?\$\{?PROGRAM\b`)

// UsesProgramDir reports whether a node's script uses files beside its program. In a container, the
// node would have only the program.
func (f File) UsesProgramDir() bool {
	return slices.ContainsFunc(f.Roles, func(r Role) bool {
		return r.Program != "" && programDir.MatchString(r.Run.Script+"\n"+r.First.Script+"\n"+r.Ready.Script)
	})
}

// CreateOptions returns those of the given options that Create may depend on: the ones whose
// variables appear in it, in Env or in Files.
func (r Role) CreateOptions(given map[string]string) map[string]string {
	texts := slices.Concat([]string{r.Create}, slices.Collect(maps.Values(r.Env)), slices.Collect(maps.Values(r.Files)), slices.Collect(maps.Keys(r.Files)))
	used := maps.Clone(given)
	maps.DeleteFunc(used, func(name, _ string) bool { return !strings.Contains(strings.Join(texts, "\n"), VariableFor(name)) })
	return used
}

// mentions reports whether any of the texts uses a variable.
func mentions(texts []string, variable string) bool {
	return slices.ContainsFunc(reference.FindAllString(strings.Join(texts, "\n"), -1), func(found string) bool {
		return strings.Trim(found, "${}") == variable
	})
}

// OptionVariables returns the variable of each option, with its value from given or its default.
func (f File) OptionVariables(given map[string]string) map[string]string {
	variables := make(map[string]string)
	for _, o := range f.Options {
		value, ok := given[o.Name]
		if !ok {
			value = o.Default
		}
		variables[VariableFor(o.Name)] = value
	}
	return variables
}

// variables reports variables that do not exist.
func (r *reader) variables(f *File) {
	options := r.newVariables(f)
	for i := range f.Roles {
		role := &f.Roles[i]
		at := ""
		if role.Name != "" && r.Has("roles") {
			at = "roles." + role.Name
		}
		known := f.names(role)
		for name, c := range map[string]Command{"run": role.Run, "first": role.First, "ready": role.Ready} {
			r.checkVariables(yamlconf.Join(at, name), known, c.Args...)
		}
		r.checkVariables(yamlconf.Join(at, "address"), addressVariables(), role.Address)
		for _, name := range slices.Sorted(maps.Keys(role.Env)) {
			own := slices.Index(known, name) // an entry cannot use itself, but a variable of its name
			r.checkVariables(yamlconf.Join(at, "env", name), slices.Concat(known[:own], known[own+1:]), role.Env[name])
		}
		for _, to := range slices.Sorted(maps.Keys(role.Files)) {
			r.checkVariables(yamlconf.Join(at, "files", to), known, to)
			r.template(yamlconf.Join(at, "files", to), known, role.Files[to])
		}
		if role.Name == f.Clients {
			r.checkVariables("setup", known, f.Setup.Args...)
			r.checkVariables("init", known, f.Init.Args...)
		}
		r.warnMisspelled(f, role, at, known)
	}
	if f.Client.SQL != nil {
		r.checkVariables("sql.session", options, f.Client.SQL.Session...)
	}
	if f.Client.Redis != nil {
		if _, err := f.RedisWait(nil); err != nil {
			r.Errorf("redis.wait", "%v", err)
		}
	}
	for function, q := range f.Client.HTTP {
		allowed := append(RequestVariables(function), options...)
		r.checkVariables(yamlconf.Join(f.Client.Protocol().Field, function), q.withUnique(allowed), append(slices.Collect(maps.Values(q.Headers)), q.Path, q.Body)...)
	}
}

// newVariables returns the variables of the options. It reports options and roles whose variable is
// already taken.
func (r *reader) newVariables(f *File) (options []string) {
	taken := make(map[string]bool)
	for _, v := range Variables {
		taken[v.Name] = v.Name != "OTHERS" // an option or a role of that name takes its place
	}
	take := func(field, name string) {
		v := VariableFor(name)
		if taken[v] {
			r.Errorf(field, "its variable $%s already exists; choose another name", v)
		}
		taken[v] = true
	}
	for _, role := range f.Roles {
		if role.Name != "" {
			take(yamlconf.Join("roles", role.Name), role.Name)
		}
	}
	for _, o := range f.Options {
		take(yamlconf.Join("options", o.Name), o.Name)
		options = append(options, VariableFor(o.Name))
	}
	return options
}

// names returns the variables that a role has.
func (f *File) names(role *Role) (all []string) {
	for _, v := range Variables {
		all = append(all, v.Name)
	}
	for _, o := range f.Options {
		all = append(all, VariableFor(o.Name))
	}
	return slices.Concat(all, f.roleVariables(), slices.Sorted(maps.Keys(f.ObjectVariables(""))), slices.Sorted(maps.Keys(role.Env)))
}

// addressVariables returns the variables that an address may use: those of the node that it names.
func addressVariables() (all []string) {
	for _, v := range Variables {
		if v.Name != "PEERS" && v.Name != "OTHERS" {
			all = append(all, v.Name)
		}
	}
	return all
}

// checkVariables reports the variables in texts of a field that are not allowed.
func (r *reader) checkVariables(field string, allowed []string, texts ...string) {
	for _, text := range texts {
		found, _ := unknownVariables(text, allowed)
		for _, name := range found {
			if !r.imports(name) {
				r.Errorf(field, "%v", unknownVariable(name, allowed))
			}
		}
	}
}

// template reports the variables in a template that are not allowed, with their line in it.
func (r *reader) template(field string, allowed []string, text string) {
	file, ok := r.files[field]
	if !ok {
		r.checkVariables(field, allowed, text)
		return
	}
	found, lines := unknownVariables(text, allowed)
	for i, name := range found {
		if !r.imports(name) {
			r.Add(yamlconf.Error{Path: file, Line: lines[i] + 1, Field: "", Text: unknownVariable(name, allowed).Error()})
		}
	}
}

// warnMisspelled warns about each variable in a role's scripts that is one edit away from one of
// Rift's. This is not an error, since the image may define such a variable.
func (r *reader) warnMisspelled(f *File, role *Role, at string, known []string) {
	r.checkScript(f, yamlconf.Join(at, "run"), role.Run, known)
	if role.Create != "" {
		r.checkScript(f, yamlconf.Join(at, "create"), Command{Script: role.Create}, known)
	} else {
		r.checkScript(f, yamlconf.Join(at, "first"), role.First, known)
	}
	r.checkScript(f, yamlconf.Join(at, "ready"), role.Ready, known)
	if role.Name != f.Clients {
		return
	}
	r.checkScript(f, "init", f.Init, known)
	r.checkScript(f, "setup", f.Setup, known)
	for _, fault := range f.Faults {
		for name, c := range map[string]Command{"inject": fault.Inject, "heal": fault.Heal, "prove": fault.Prove} {
			r.checkScript(f, yamlconf.Join("faults", fault.Name, name), c, known)
		}
	}
}

// shellVariable matches $NAME and ${NAME}, but not ${NAME:-default}.
var shellVariable = regexp.MustCompile(`\$(?:([A-Z][A-Z0-9_]+)\b|\{([A-Z][A-Z0-9_]+)\})`)

func (r *reader) checkScript(f *File, field string, c Command, known []string) {
	for _, found := range shellVariable.FindAllStringSubmatch(c.Script, -1) {
		name := found[1] + found[2]
		set := regexp.MustCompile(`(^|[^${A-Z0-9_])` + name + `\b`) // by the script itself
		if slices.Contains(known, name) || set.MatchString(c.Script) {
			continue
		}
		for _, k := range known {
			if len(k) > 2 && levenshtein.ComputeDistance(name, k) == 1 {
				text := fmt.Sprintf("Rift does not set %s (did you mean $%s?)", found[0], k)
				f.Warnings = append(f.Warnings, yamlconf.Error{Path: r.Path, Line: r.Line(field), Field: field, Text: text}.Error())
				break
			}
		}
	}
}
