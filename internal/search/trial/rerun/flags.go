package rerun

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"rift/harness/history"
	"rift/internal/base/cli/usage"
)

// The flags of rift sim and rift run that only these lines have.
const (
	BuildFlag = "build"
	RestFlag  = "rest"
)

// AddFlags adds those flags to a command.
func AddFlags(flags *pflag.FlagSet) {
	flags.String(BuildFlag, "", "in the command of a report: the build that the run tested; rift prints a note if this one differs")
	flags.String(RestFlag, "", "in the command of a report: the rest of the run's test, such as its plan, in packed form")
}

// IsGiven reports whether some flags are those of a [Line], or of a part of one.
func IsGiven(flags *pflag.FlagSet) bool { return flags.Changed(BuildFlag) || flags.Changed(RestFlag) }

// shown says when a line has a field as a plain flag.
type shown int

const (
	never   shown = iota // but the user may add the flag
	ifShort              // see [Short]
	always
)

// A field is a field of a test that a flag can set.
type field struct {
	flag  string
	shown shown
	in    func(*history.Test) any // returns a pointer to it
}

var seedField = field{"seed", never, func(t *history.Test) any { return &t.Seed }}

// fields lists them, the most informative first.
var fields = []field{
	{"workload", always, func(t *history.Test) any { return &t.Workload }},
	{"bug", always, func(t *history.Test) any { return &t.Bugs }},
	{"nemesis", ifShort, func(t *history.Test) any { return &t.Nemesis }},
	{"set", ifShort, func(t *history.Test) any { return &t.Options }},
	{"time", ifShort, func(t *history.Test) any { return &t.Time }},
	{"name", never, func(t *history.Test) any { return &t.Name }},
	{"nodes", never, func(t *history.Test) any { return &t.Nodes }},
	{"concurrency", never, func(t *history.Test) any { return &t.Concurrency }},
	{"rate", never, func(t *history.Test) any { return &t.Rate }},
	{"holds", never, func(t *history.Test) any { return &t.Holds }},
	{"upgrade", never, func(t *history.Test) any { return &t.Upgrade }},
	{"upgrade-from", never, func(t *history.Test) any { return &t.UpgradeFrom }},
	seedField,
}

// otherFlags are the other flags that a line may have. The caller of [Parse] applies them.
var otherFlags = []string{
	BuildFlag, RestFlag, "system", "bin", "check", "plan", "ops", "date", "store", "verbose", "cluster", "hosts", "context", "namespace", "image",
}

// withFlag returns the draft with a field as a plain flag, and whether that has changed it.
func (d draft) withFlag(f field) (_ draft, changed bool) {
	args := f.args(&d.rest.Test)
	d.flags = slices.Concat(d.flags, args)
	return d, len(args) > 0
}

// args returns the flags for the field, and removes from the test what those say. It leaves values
// in the test that would not come back unchanged from a flag.
func (f field) args(t *history.Test) (args []string) {
	add := func(value string) { args = append(args, "--"+f.flag, value) }
	isUnfit := func(value string) bool { return !isPlain(value) || strings.ContainsAny(value, `,="`) }
	switch v := f.in(t).(type) {
	case *string:
		if *v != "" && isPlain(*v) {
			add(*v)
			*v = ""
		}
	case *int64:
		add(fmt.Sprint(*v))
	case *history.Duration:
		add(v.String())
		*v = 0
	case *[]string:
		if len(*v) > 0 && !slices.ContainsFunc(*v, isUnfit) {
			add(strings.Join(*v, ","))
			*v = nil
		}
	case *map[string]string:
		*v = maps.Clone(*v)
		for _, name := range slices.Sorted(maps.Keys(*v)) {
			if !isUnfit(name + (*v)[name]) {
				add(name + "=" + (*v)[name])
				delete(*v, name)
			}
		}
	}
	if f.flag == "workload" && len(args) > 0 {
		args[0] = "-w"
	}
	return args
}

// isPlain reports whether a word survives in a log, and means the same in another clone.
func isPlain(word string) bool {
	return !strings.ContainsFunc(word, func(r rune) bool { return r < ' ' || r > '~' }) && !hasCheckout(word)
}

// set sets the field of a test from its flag. A map keeps its other entries.
func (f field) set(t *history.Test, flags *pflag.FlagSet) (err error) {
	text := flags.Lookup(f.flag).Value.String()
	switch v := f.in(t).(type) {
	case *string:
		*v = text
	case *history.Duration:
		*(*time.Duration)(v), err = flags.GetDuration(f.flag)
	case *[]string:
		*v, err = flags.GetStringSlice(f.flag)
	case *map[string]string:
		var given map[string]string
		if given, err = flags.GetStringToString(f.flag); *v == nil {
			*v = make(map[string]string)
		}
		maps.Copy(*v, given)
	default:
		if _, extra := fmt.Sscanln(text, v); extra != nil {
			err = errors.New("must be a number")
		}
	}
	if err != nil {
		return usage.Errorf("invalid --%s %s with --%s: %w", f.flag, text, RestFlag, err)
	}
	return nil
}

// Parse returns the line that some flags and the command after their -- belong to. Its test lacks
// its system, and the programs of its command; see [WithProgram]. A flag overrides what --rest has.
func Parse(flags *pflag.FlagSet, command []string) (l Line, err error) {
	for _, name := range []string{BuildFlag, seedField.flag, RestFlag} {
		if !flags.Changed(name) {
			return l, usage.Errorf("the command lacks --%s; %s", name, copyAgain)
		}
	}
	r, err := decode(flags.Lookup(RestFlag).Value.String())
	if err != nil {
		return l, usage.Errorf("invalid --%s: %w", RestFlag, err)
	}
	if r.CommandSum != commandSum(command) {
		return l, usage.Errorf("the command after -- is not the one that --%s belongs to; %s", RestFlag, copyAgain)
	}
	if l.Build, err = parseBuild(flags.Lookup(BuildFlag).Value.String()); err != nil {
		return l, err
	}
	l.Test, l.EndsEarly, l.Build.Reads = r.test(), r.EndsEarly, r.Reads
	flags.Visit(func(given *pflag.Flag) {
		if at := slices.IndexFunc(fields, func(f field) bool { return f.flag == given.Name }); at >= 0 {
			err = errors.Join(err, fields[at].set(&l.Test, flags))
		} else if !slices.Contains(otherFlags, given.Name) {
			err = errors.Join(err, usage.Errorf("--%s and --%s cannot be used together", given.Name, RestFlag))
		}
	})
	return l, err
}

// copyAgain is the advice for a damaged line.
const copyAgain = "the line was probably cut off or changed, so copy all of it again"
