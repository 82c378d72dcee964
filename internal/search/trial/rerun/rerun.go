// Package rerun writes and reads the command line that repeats a run from a checkout, without its
// run directory:
//
//	rift sim kv.yaml --build 5be1c0@0.8.0 -w durability --nemesis power --seed 7 --rest 1.Zk3x0Qe
//
// The line holds the run's whole [history.Test], except for what the checkout supplies. A few
// fields are plain flags, and all others are packed into --rest, so a new field needs no code here.
// Users keep these lines in logs and issues, so every release must read the lines of earlier ones.
package rerun

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/shell"
)

// Limits on the length of a line. They leave room for a longer name of rift, such as sudo bin/rift.
const (
	Short = 300 - len("sudo bin/")  // fields are plain flags only while the line stays this short
	Limit = 2000 - len("sudo bin/") // a longer line names the files of its plan and operations
)

// A Line describes a run as its command line does.
type Line struct {
	// Test has placeholders for its secrets. Its SystemFile is the user's, not a run's copy.
	Test      history.Test
	Program   string // --bin
	EndsEarly bool   // the run ends at its first violation
	Build     Build
	// PlanFile and OpsFile have the test's plan and operations, in case those are too long.
	PlanFile, OpsFile string
}

// String returns the command line. It has only printable ASCII, apart from the names of files.
func (l Line) String() string { return format(l.Args()) }

// Args returns the arguments of the command line: of rift sim if the test is simulated, and of rift
// run otherwise. They work in the current directory, and in the same directory of another clone.
func (l Line) Args() []string {
	args, _ := l.args()
	return args
}

// Fits reports whether the line stays within [Limit] without naming a PlanFile or an OpsFile.
func (l Line) Fits() bool {
	_, fits := l.args()
	return fits
}

func (l Line) args() (args []string, fits bool) {
	d := l.draft()
	args = d.args()
	if len(format(args)) > Limit {
		return l.withFiles(d), false
	}
	for _, f := range fields {
		if f.shown != ifShort || l.Test.Exec != nil || len(format(args)) > Short {
			continue
		}
		if plainer, changed := d.withFlag(f); changed {
			if longer := plainer.args(); len(format(longer)) <= Short {
				d, args = plainer, longer
			}
		}
	}
	return args, true
}

// withFiles returns the arguments of a draft that is too long, with a file in place of its
// operations. If that is not enough, its plan is in a file too.
func (l Line) withFiles(d draft) []string {
	if len(d.rest.Ops) > 0 {
		d.flags, d.rest.Ops, d.rest.Listed = append(d.flags, "--ops", relative(cmp.Or(l.OpsFile, history.OpsFile))), nil, false
	}
	if len(format(d.args())) > Limit && d.rest.Plan != "" {
		d.flags, d.rest.Plan = append(d.flags, "--plan", relative(cmp.Or(l.PlanFile, history.PlanTextFile))), ""
	}
	return d.args()
}

// A draft is a line in which some fields have become flags.
type draft struct {
	head    []string // the subcommand, the system and the build
	flags   []string
	seed    []string
	rest    rest
	command []string // with its --; may be empty
}

// args puts --build before the flags and --rest after them. Each requires the other, so a line that
// has been cut off between the two is rejected.
func (d draft) args() []string {
	return slices.Concat(d.head, d.flags, d.seed, []string{"--" + RestFlag, d.rest.encode()}, d.command)
}

func format(args []string) string { return "rift " + shell.Line(args) }

// draft returns the line with only the flags that it must have.
func (l Line) draft() (d draft) {
	t := l.Test
	d.head = []string{"sim"}
	d.rest = rest{Test: portable(t), Listed: t.Ops != nil, IsWritten: t.HasWrittenPlan(), EndsEarly: l.EndsEarly, Reads: l.Build.Reads}
	if t.Exec != nil {
		d.addCommand(*t.Exec)
	} else {
		d.addSystem(t, l.Program)
	}
	d.head = append(d.head, "--"+BuildFlag, l.Build.String())
	for _, f := range fields {
		if f.shown == always && t.Exec == nil {
			d, _ = d.withFlag(f)
		}
	}
	d.seed, d.rest.Seed = seedField.args(&d.rest.Test), 0
	return d
}

// addSystem adds the flags that say which programs run, and where. They are never packed, so that
// the user can see them and change them.
func (d *draft) addSystem(t history.Test, program string) {
	add := func(flag, value string) {
		if value != "" {
			d.flags = append(d.flags, "--"+flag, value)
		}
	}
	d.head = append(d.head, cmp.Or(relative(t.SystemFile), t.System))
	add("bin", relative(program))
	add("upgrade", relative(t.Upgrade))
	add("upgrade-from", relative(t.UpgradeFrom))
	if t.Cluster == history.Simulated {
		return
	}
	d.head[0], d.rest.Cluster = "run", ""
	add("cluster", t.Cluster)
	add("hosts", strings.Join(t.Hosts, ","))
	if t.Cluster == history.Kubernetes {
		d.flags = append(d.flags, t.Namespace.Flags()...)
	}
}

// portable returns a test without the fields that describe one run of it, that follow from the
// system and the workload, or that name programs and machines. All other fields go into the line.
func portable(t history.Test) history.Test {
	t.Name, t.Command, t.CommandIsUnshrunk, t.Replay, t.Started, t.Version, t.Go = "", "", false, "", time.Time{}, "", ""
	t.Subject, t.Launches, t.Unable, t.Written, t.Brief.Known = nil, nil, nil, "", nil

	t.Roles, t.Groups, t.Exempt, t.Dependencies, t.ObjectStore = nil, nil, nil, nil, ""
	t.Design, t.ViewFields = history.Design{}, nil
	t.Checks, t.Reads, t.Guarantees, t.Feature, t.Without = nil, nil, nil, "", nil
	t.Stops, t.Fatal, t.Invariants, t.MustHit, t.Recovery, t.Survives, t.Restarts = nil, nil, nil, false, 0, nil, nil

	t.System, t.SystemFile, t.Program, t.Upgrade, t.UpgradeFrom, t.Versions = "", "", nil, "", "", nil
	t.Hosts, t.Namespace = nil, history.Namespace{}

	t.Plan = withoutComments(t.Plan)
	return t
}

// withoutComments empties the lines of a plan that have only a comment. It cannot remove them,
// since the random choices of a line depend on its number.
func withoutComments(plan string) string {
	var b strings.Builder
	for line := range strings.Lines(plan) {
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			line = "\n"
		}
		b.WriteString(line)
	}
	return b.String()
}

// InDir returns the line with the files of a run directory in place of any that it lacks.
func (l Line) InDir(dir string) Line {
	l.PlanFile = cmp.Or(l.PlanFile, filepath.Join(dir, history.PlanTextFile))
	l.OpsFile = cmp.Or(l.OpsFile, filepath.Join(dir, history.OpsFile))
	return l
}
