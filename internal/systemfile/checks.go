package systemfile

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/yamlconf"
)

// A Check is an invariant that the file defines. A model has no action.
type Check struct {
	history.Check
	Action
}

// CheckSpecs returns what checkers need of the checks that apply to a workload. Those that refer
// to the file's own operations apply only to theirs.
func (f File) CheckSpecs(workload string) (all []history.Check) {
	if len(f.Checks) == 0 {
		return nil
	}
	shown, _ := f.Concealed()
	for i, c := range f.Checks {
		if workload == history.OwnWorkload || c.Operation == "" && c.Kind != history.CheckModel {
			c.Reads = shown.Checks[i].text()
			all = append(all, c.Check)
		}
	}
	return all
}

// text returns the query, request or command of an action.
func (a Action) text() string {
	return cmp.Or(strings.Join(a.Query, "; "), strings.TrimSpace(a.HTTP.Method+" "+a.HTTP.Path), a.Run.Script, strings.Join(a.Run.Args, " "), a.Function)
}

// defaultWithin is how long a check may take to hold, unless the file says.
const defaultWithin = 30 * time.Second

// unchanged is the total that is the same as before the first operation.
const unchanged = "unchanged"

var decimalNumber = regexp.MustCompile(`^-?\d{1,30}(\.\d{1,20})?$`)

var total = yamlconf.Scalar("a number, or "+unchanged, map[string]any{"type": []string{"number", "string"}}, func(s string) (string, bool) {
	return strings.TrimPrefix(s, unchanged), s == unchanged || decimalNumber.MatchString(s)
})

var expectationFields = []yamlconf.Field[history.Check]{
	effectField(history.CheckOnce, "the values must have the unique argument of each acknowledged request of this operation exactly once, "+
		"and that of no refused one; write OPERATION.ARGUMENT if it has several"),
	effectField(history.CheckAtLeastOnce, "like once, but duplicates are allowed"),
	effectField(history.CheckAtMostOnce, "like once, but requests may be missing"),
	yamlconf.NewField("total", total, func(c *history.Check, v string) { c.Kind, c.Total = history.CheckTotal, v },
		"what the values must add up to; unchanged means as before the first operation"),
	yamlconf.NewField("empty", yamlconf.Scalar("true", map[string]any{"const": true}, func(s string) (bool, bool) { return true, s == "true" }),
		func(c *history.Check, _ bool) { c.Kind = history.CheckEmpty },
		"there must be no values, as with a query for rows that break a rule"),
	yamlconf.NewField("model", yamlconf.String, func(c *history.Check, v string) { c.Kind, c.Model = history.CheckModel, v },
		"a sequential model in Starlark, or the path of one; the operations must be linearizable"),
	yamlconf.NewField("key", yamlconf.String, func(c *history.Check, v string) { c.Argument = v },
		"with model: the argument that selects one of several independent objects; default: there is one"),
	yamlconf.NewField("when", yamlconf.OneOf(string(history.Always), string(history.Eventually), string(history.AtEnd)),
		func(c *history.Check, v string) { c.When = history.CheckTime(v) },
		"when it must hold: throughout the run, some time after the faults have healed, or after all other checks; default: eventually"),
	yamlconf.NewField("within", yamlconf.Duration, func(c *history.Check, v time.Duration) { c.Within = history.Duration(v) },
		"how long it may make no progress once the system has recovered, and the limit for each attempt; default: 30s"),
}

func effectField(kind history.CheckKind, doc string) yamlconf.Field[history.Check] {
	return yamlconf.NewField(string(kind), yamlconf.String.Described("the name of an operation"),
		func(c *history.Check, v string) { c.Kind, c.Operation = kind, v }, doc)
}

// expectations are the fields that say what a check expects.
var expectations = []string{"once", "at-least-once", "at-most-once", "total", "empty", "model"}

var check = actionObject("a mapping, such as {once: pay, get: /charges}", slices.Concat(
	yamlconf.Embed(actionFields, func(c *Check) *Action { return &c.Action }),
	yamlconf.Embed(expectationFields, func(c *Check) *history.Check { return &c.Check })))

func setChecks(d *document, all []yamlconf.Named[Check]) {
	for _, n := range all {
		n.Value.Name = n.Name
		d.Checks = append(d.Checks, n.Value)
	}
}

// checks completes and checks the file's invariants.
func (r *reader) checks(f *File) {
	for i := range f.Checks {
		c := &f.Checks[i]
		at := yamlconf.Join("checks", c.Name)
		if r.only(at, expectations); r.FailedWithin(at) {
			continue
		}
		if c.Kind == history.CheckModel {
			r.model(f, at, c)
			continue
		}
		switch {
		case c.Argument != "":
			r.Errorf(yamlconf.Join(at, "key"), "only allowed with model")
		case c.Operation != "":
			r.identify(f, yamlconf.Join(at, string(c.Kind)), c)
		case c.Kind == "" && c.Run.IsZero():
			r.Errorf(at, "nothing is expected: set one of %s, or use run with a command that prints its verdict", strings.Join(expectations, ", "))
		}
		c.Kind, c.When = cmp.Or(c.Kind, history.CheckCommand), cmp.Or(c.When, history.Eventually)
		c.Within = cmp.Or(c.Within, history.Duration(defaultWithin))
		r.action(f, at, &c.Action, nil)
	}
}

// identify finds the argument that identifies the requests whose effects a check counts.
func (r *reader) identify(f *File, field string, c *Check) {
	c.Operation, c.Argument, _ = strings.Cut(c.Operation, ".")
	o, ok := r.findOperation(f, field, c.Operation)
	if !ok || r.FailedWithin(yamlconf.Join("operations", o.Name)) {
		return
	}
	o.Arguments = slices.DeleteFunc(slices.Clone(o.Arguments), func(a history.Argument) bool { return !isUnique(a) })
	switch unique := o.argumentNames(); {
	case len(unique) == 0:
		r.Errorf(field, "%s needs an argument that tells its requests apart, such as args: {id: unique}", o.Name)
	case c.Argument == "" && len(unique) == 1:
		c.Argument = unique[0]
	case !slices.Contains(unique, c.Argument):
		r.Errorf(field, "must name a unique argument of %s: %[1]s.%s", o.Name, strings.Join(unique, " or "+o.Name+"."))
	}
}

// model reads and checks a model. A value of one line is the path of its file.
func (r *reader) model(f *File, at string, c *Check) {
	r.forbid(at, append(yamlconf.Names(actionFields), "when", "within"), "not allowed with model, which checks the history")
	field := yamlconf.Join(at, "model")
	if !strings.Contains(c.Model, "\n") {
		text, err := readText(r.Abs(c.Model))
		if c.Model = string(text); err != nil {
			r.Errorf(field, "%v", err)
			return
		}
	}
	if err := (checker.OwnCheck{Spec: c.Check}).Validate(f.OperationNames()); err != nil {
		r.Errorf(field, "%v", err)
	}
	for _, o := range f.Operations {
		covered := regexp.MustCompile(`(?m)^def +` + strings.ReplaceAll(o.Name, "-", "_") + `\b`).MatchString(c.Model)
		if covered && c.Argument != "" && !slices.Contains(o.argumentNames(), c.Argument) {
			r.Errorf(yamlconf.Join(at, "key"), "invalid value %q: must be an argument of each operation in the model, but %s lacks it", c.Argument, o.Name)
		}
	}
}
