package runcmd

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/base/build"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/usage"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/stores"
	"rift/internal/search/trial"
	"rift/internal/search/trial/suite"
	"rift/internal/systemfile"
	"rift/reports"
)

// openSoak creates a soak, or with --resume opens an existing one, and locks it.
func (a app) openSoak(c *cobra.Command, o *soakFlags) (_ *soak.Soak, failed error) {
	o.store = o.part.Store(o.store)
	if !o.part.Whole() && c.Flags().Changed("seed") {
		o.test.Name = cmp.Or(o.test.Name, fmt.Sprint("soak-", o.test.Seed))
	}
	if o.resume {
		dir, record, err := soak.Find(o.store, o.test.Name)
		if err != nil {
			return nil, err
		}
		if record != nil {
			return a.resumeSoak(c, *o, dir, record)
		}
		if isOfReference(c) {
			if err := a.beginInstead(filepath.Join(o.store, o.test.Name)); err != nil {
				return nil, err
			}
		}
	}
	reference := isOfReference(c)
	limit, err := o.takeSubject(c)
	if err != nil {
		return nil, err
	}
	if filepath.IsLocal(o.test.Name) { // it may be empty, or invalid
		release, err := reserveName(filepath.Join(o.store, o.test.Name), reference)
		if err != nil {
			return nil, err
		}
		defer func() {
			if failed != nil {
				release()
			}
		}()
	}
	if !c.Flags().Changed("seed") {
		if !o.part.Whole() {
			return nil, usage.Errorf("--part %s needs --seed: all parts must use the same seed, such as --seed 1", o.part)
		}
		o.test.Seed = int64(rand.Uint32())
	}
	unlimited := !c.Flags().Changed("time") && !c.Flags().Changed("runs") && !o.onlyStates && !o.gate
	if unlimited {
		if err := c.Flags().Set("time", limit); err != nil { // so that it is recorded for --resume
			return nil, err
		}
	}
	now := time.Now()
	if o.test.Name == "" {
		suffix := ""
		if o.command != nil { // go test -exec starts several at once
			suffix = "-" + systemfile.NameFor(filepath.Base(append(o.command.Args, "")[0]))
		}
		o.test.Name = unusedSoakName(o.store, now, suffix)
	}
	var notes []string
	if o.command == nil {
		chosen, err := a.chooseCluster(c, o)
		if err != nil {
			return nil, err
		}
		notes = []string{chosen, chooseDisk(c, o)}
	}
	if err := a.prepareSoak(c, o); err != nil {
		return nil, err
	}
	if err := a.reachEngine(c.Context(), o.series.Options.Engine); err != nil {
		return nil, err
	}
	dir := filepath.Join(o.store, o.test.Name)
	if _, err := os.Lstat(filepath.Join(dir, reports.SoakFile)); err == nil && (!o.gate || !holdsGate(dir)) {
		return nil, usage.Errorf("a soak named %q already exists in %s; continue it with --resume, or choose another --name", o.test.Name, dir)
	}
	if o.base != "" {
		if o.pool == nil {
			o.pool = a.soakPool(*o)
		}
		if err := o.series.CheckBase(c.Context(), o.pool); err != nil {
			return nil, err
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("create the soak's directory: %w", err)
	}
	s, err := a.newSoak(*o, dir, &reports.Soak{
		Version: reports.SoakVersion, Name: o.test.Name, Seed: o.test.Seed, SeedGiven: c.Flags().Changed("seed"), System: o.test.System,
		Time: history.Duration(o.time), Wanted: o.part.Share(o.runs), Flags: givenFlags(c.Flags()), Rift: build.Version(),
		Started: now, State: reports.SoakRunning, Generation: soak.Generation,
	})
	if err != nil {
		return nil, err
	}
	_ = os.Remove(filepath.Join(dir, ledger.EntriesFile)) // its soak never began, was deleted, or was a gate
	if o.gate {
		o.makeGate(s)
	} else if previous := soak.Previous(o.store, o.test.System); previous != nil {
		s.Record.Follow(previous)
	}
	for _, note := range notes {
		if note != "" {
			fmt.Fprintln(a.Out, note)
		}
	}
	if unlimited {
		fmt.Fprintf(a.Out, "time %s (--time changes it, and Ctrl-C stops early)\n", limit)
	}
	return s, nil
}

// isOfReference reports whether a command line names neither a system nor a command.
func isOfReference(c *cobra.Command) bool {
	return len(c.Flags().Args()) == 0 && !c.Flags().Changed("system")
}

// takeSubject sets the system or the command of a new soak, and returns its default time.
func (o *soakFlags) takeSubject(c *cobra.Command) (limit string, err error) {
	switch o.command, err = command.TakeCommand(c, o.store); {
	case err != nil:
		return "", err
	case o.command == nil:
		return defaultSoakTime, command.TakeSystem(c, &o.test.System)
	case o.command.Check == "":
		limit = defaultTestTime
	}
	o.test.System = shell.Line(o.command.Args)
	return cmp.Or(limit, defaultSoakTime), nil
}

// prepareSoak validates the flags of a soak, and plans its runs.
func (a app) prepareSoak(c *cobra.Command, o *soakFlags) error {
	if o.command != nil {
		return a.checkCommand(c, o)
	}
	err := o.check(c.Context(), c.Flags())
	o.subject = stores.New(o.series, a.Err)
	return err
}

// newSoak returns the soak in dir, configured by o, and locks it.
func (a app) newSoak(o soakFlags, dir string, record *reports.Soak) (s *soak.Soak, err error) {
	s, record.Command = &soak.Soak{Subject: o.subject, Dir: dir, Record: record, Part: o.part}, o.surveyed
	if err := s.Lock(); err != nil {
		return nil, err
	}
	if s.Pool = o.pool; s.Pool == nil {
		s.Pool = a.soakPool(o)
	}
	s.Log, s.Limits, record.Listed = a.Runner(o.cluster, o.store).Log, soak.Limits{Keep: o.keep, Size: o.maxBytes}, o.listed
	s.Limits.KeepValid = record.Flags["keep"] != "" && o.keep > 0
	return s, nil
}

// soakPool returns a new pool for the runs of a soak.
func (a app) soakPool(o soakFlags) *trial.Pool {
	r := a.Runner(o.cluster, o.store)
	r.Hosts, r.Namespace = o.hosts, o.namespace
	return trial.NewPool(r, trial.Limits{Jobs: o.jobs, Mixed: o.series.Rounds != nil, Time: o.test.Time + o.giveUp, Steady: true})
}

// changeableFlags are the flags that may change when a soak is resumed.
var changeableFlags = []string{"time", "runs", "jobs", "keep", "disk-budget", "give-up", "known"}

// resumeSoak opens a soak with the flags that it was started with. The command line may override
// only changeableFlags.
func (a app) resumeSoak(c *cobra.Command, now soakFlags, dir string, record *reports.Soak) (*soak.Soak, error) {
	if record.Merged != nil {
		return nil, usage.Errorf("cannot resume %s: it was merged from parts; resume those with --part, then merge again", dir)
	}
	if record.IsGate() {
		return nil, usage.Errorf("cannot resume %s: it holds a gate; run that again with --gate --seed %d", dir, record.Seed)
	}
	if record.IsSearch() {
		return nil, usage.Errorf("cannot resume %s: it holds a part of a search; repeat its `rift sim` command", dir)
	}
	if record.Flags["part"] != "" && record.Rift != build.Version() {
		return nil, usage.Errorf("cannot resume the part in %s: it was started by rift %s, and this is rift %s", dir, record.Rift, build.Version())
	}
	if record.Generation > soak.Generation {
		return nil, usage.Errorf("cannot resume %s: it was last run by the newer rift %s", dir, record.Rift)
	}
	// A command that is given again also supplies the secrets that the record lacks.
	if len(c.Flags().Args()) > 0 || record.Command != nil && c.Flags().Changed("system") {
		if _, err := now.takeSubject(c); err != nil {
			return nil, err
		}
		system, _ := c.Flags().GetString("system")
		if now.command != nil && (record.Command == nil || now.test.System != record.System || now.command.Check != "" && now.command.Check != record.Command.Check) ||
			now.command == nil && system != record.System {
			return nil, usage.Errorf("cannot resume %s with another system, command or check: it tests %q; choose another --name", dir, record.System)
		}
	}
	begun := &cobra.Command{}
	var o soakFlags
	o.add(begun)
	for _, name := range slices.Sorted(maps.Keys(record.Flags)) {
		if err := begun.Flags().Set(name, record.Flags[name]); err != nil {
			return nil, fmt.Errorf("%s: flags: %w", filepath.Join(dir, reports.SoakFile), err)
		}
	}
	if err := changeFlags(begun.Flags(), c.Flags(), dir); err != nil {
		return nil, err
	}
	o.store, o.test.Name, o.test.Seed = now.store, record.Name, record.Seed
	o.onlyReal = !slices.Contains(record.Required, ledger.RealNodes)
	record.Generation, record.Rift = soak.Generation, build.Version()
	if was := record.Command; was != nil {
		o.command = &suite.Command{Args: was.Args, Dir: soak.DirOfCommand(dir, record), Check: was.Check, Store: o.store}
		if record.Scope != nil {
			o.command.Unpromised = record.Scope.Unpromised
		}
	}
	begun.SetContext(c.Context())
	if err := a.prepareSoak(begun, &o); err != nil {
		return nil, err
	}
	if err := a.reachEngine(c.Context(), o.series.Options.Engine); err != nil {
		return nil, err
	}
	s, err := a.newSoak(o, dir, record)
	if err != nil {
		return nil, err
	}
	record.Flags = givenFlags(begun.Flags())
	record.Time, record.Wanted = history.Duration(o.time), o.part.Share(o.runs)
	if record.Build.Digest == "" {
		fmt.Fprintln(a.Err, "rift: warning: an earlier release began this soak, and did not record its build; Rift assumes that it is unchanged")
	}
	record.State, record.Resumed = reports.SoakRunning, record.Resumed+1
	return s, nil
}

// unrecordedFlags identify a soak rather than configure it, so they are not among its recorded
// flags.
var unrecordedFlags = []string{"resume", "store", "name", "seed", "verbose"}

// givenFlags returns the flags that were set, by name, in a form that FlagSet.Set accepts.
func givenFlags(flags *pflag.FlagSet) map[string]string {
	all := make(map[string]string)
	flags.Visit(func(f *pflag.Flag) {
		if f.Changed && !slices.Contains(unrecordedFlags, f.Name) {
			if all[f.Name] = f.Value.String(); f.Name != "check" { // pflag prints lists in brackets, but parses them without
				all[f.Name] = strings.TrimSuffix(strings.TrimPrefix(all[f.Name], "["), "]")
			}
		}
	})
	return all
}

// changeFlags applies the flags in now to those that the soak was started with. It rejects changes
// that would make it a different soak.
func changeFlags(begun, now *pflag.FlagSet, dir string) error {
	was, is := givenFlags(begun), givenFlags(now)
	for _, name := range slices.Sorted(maps.Keys(is)) {
		switch {
		case is[name] == was[name]:
		case !slices.Contains(changeableFlags, name):
			return usage.Errorf("cannot change --%s to %s: %s was started with %s; only these flags can change: --%s", name, is[name], dir,
				cmp.Or(was[name], "none"), strings.Join(changeableFlags, ", --"))
		default:
			if err := begun.Set(name, is[name]); err != nil {
				return usage.Wrap(err)
			}
		}
	}
	return nil
}

// unusedSoakName returns the default name of a soak that starts at some time. If a soak in the
// store has started within the same second, it takes the next second that is free.
func unusedSoakName(store string, start time.Time, suffix string) string {
	for ; ; start = start.Add(time.Second) {
		name := "soak-" + start.UTC().Format("20060102T150405") + suffix
		if _, err := os.Lstat(filepath.Join(store, name, reports.SoakFile)); err != nil {
			return name
		}
	}
}
