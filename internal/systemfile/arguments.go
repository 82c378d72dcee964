package systemfile

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/yamlconf"
)

// unusedArguments reports the arguments that an operation's request ignores. That is an error if
// the request has a placeholder in another notation, or if a check looks for the argument: a
// correct system would then seem to lose data. Otherwise it is a warning.
func (r *reader) unusedArguments(f *File) {
	for _, o := range f.Operations {
		at := yamlconf.Join("operations", o.Name)
		if r.FailedWithin(at) || o.Function != "" {
			continue
		}
		texts := slices.Concat(o.Run.Args, o.Query, []string{o.Run.Script, o.HTTP.Path, o.HTTP.Body, o.HTTP.Value}, slices.Sorted(maps.Values(o.HTTP.Headers)))
		for _, a := range o.Arguments {
			variable, field := VariableFor(a.Name), yamlconf.Join(at, "args", a.Name)
			switch found := placeholder(texts, a.Name); {
			case mentions(texts, variable):
			case found != "":
				r.Errorf(field, "the request never uses it: write $%s in place of %s", variable, found)
			case !o.Run.IsZero(): // a command may read it from its environment
			case slices.ContainsFunc(f.Checks, func(c Check) bool { return c.Operation == o.Name && c.Argument == a.Name }):
				r.Errorf(field, "a check looks for it, but the request never uses it: add $%s to the request", variable)
			case !f.passesOn(o.Name, a):
				text := fmt.Sprintf("the request never uses $%s", variable)
				f.Warnings = append(f.Warnings, yamlconf.Error{Path: r.Path, Line: r.Line(field), Field: field, Text: text}.Error())
			}
		}
	}
}

// placeholder returns what stands for an argument in the notation of another tool, such as {id} or
// /:id, or "" if nothing does.
func placeholder(texts []string, name string) string {
	name = regexp.QuoteMeta(name)
	found := regexp.MustCompile(`(?i)(\{\{ *` + name + ` *\}\}|\{` + name + `\}|/<` + name + `>|[/ =(]:` + name + `\b)`).FindString(strings.Join(texts, "\n"))
	return strings.TrimLeft(found, "/ =(")
}

// passesOn reports whether an argument may have a use outside its request: it makes the operation
// wait for an earlier one, a later one takes it, or a model or a command may read it.
func (f *File) passesOn(operation string, a history.Argument) bool {
	takes := func(later history.Argument) bool { return later.Operation == operation && later.Argument == a.Name }
	return a.Kind == history.ArgumentEarlier ||
		slices.ContainsFunc(f.Operations, func(o OwnOperation) bool { return slices.ContainsFunc(o.Arguments, takes) }) ||
		slices.ContainsFunc(f.Checks, func(c Check) bool { return c.Kind == history.CheckModel || c.Kind == history.CheckCommand })
}
