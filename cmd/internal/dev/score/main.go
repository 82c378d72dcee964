// Command score measures how soon a default soak finds real and planted bugs, and prints the
// results as Markdown. It runs in the root of the repository, usually through `make score`.
//
// Each soak's result is saved, so a later call adds only what is missing. docs/internals/score.md
// describes the method.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"rift/cmd/internal/dev/tool"
)

var (
	rift     = flag.String("rift", "bin/rift", "the rift program to measure")
	earlier  = flag.String("earlier", "", "a rift program to compare it with")
	only     = flag.String("only", "", "a regular expression for the names of the bugs; documented behaviour runs only if it matches")
	list     = flag.String("list", generalList, "which list of bugs: general, replication or deep")
	set      = flag.String("set", "tune", "which bugs to search for: tune, aside or all")
	seeds    = flag.Int("seeds", 3, "how many soaks each bug gets")
	limit    = flag.Duration("cpu", 10*time.Minute, "the CPU time after which a soak is stopped")
	controls = flag.Duration("controls", 3*time.Minute, "the CPU time for each correct version; 0 skips them")
	jobs     = flag.Int("jobs", 1, "how many soaks to run at once")
	dir      = flag.String("dir", "bin/score/results", "the directory for the soaks and their results")
	saved    = flag.Bool("saved", false, "run nothing, and report the saved results")
	cost     = flag.Bool("cost", false, "measure the CPU time per operation of fixed runs instead")
	prove    = flag.Bool("prove", false, "run each bug's proof instead, and the same on its control if it has one")
	page     = flag.String("write", "", "a Markdown file in which to replace the results, such as docs/internals/score.md")
	require  = flag.Bool("require", false, "fail if -rift misses a bug, or if a correct version fails or has no verdict")
)

func main() { tool.Main("score", score) }

func score(ctx context.Context) error {
	all, err := readBugs()
	if err != nil {
		return err
	}
	bugs, err := pick(all, *list, *set, *only)
	if err != nil {
		return err
	}
	if *seeds < 1 || *limit <= 0 || *jobs < 1 {
		return errors.New("invalid -seeds, -cpu or -jobs: must be positive")
	}
	// Earlier builds look for a system file's program even if --bin replaces it.
	programs, err := filepath.Abs("bin/score")
	if err := errors.Join(err, os.Setenv("PATH", programs+string(filepath.ListSeparator)+os.Getenv("PATH"))); err != nil {
		return err
	}
	var builds []build
	for _, program := range slices.DeleteFunc([]string{*rift, *earlier}, func(p string) bool { return p == "" }) {
		b, err := newBuild(program)
		if err != nil {
			return err
		}
		builds = append(builds, b)
	}
	if len(builds) == 0 {
		return errors.New("-rift or -earlier must name a program")
	}
	if *prove {
		return proveAll(ctx, builds[0].program, bugs)
	}
	if *cost {
		table, err := costTable(ctx, builds, all)
		if err != nil {
			return err
		}
		return publish("cost", table)
	}
	soaks := plan(builds, bugs)
	if !*saved {
		err = runMissing(ctx, soaks, all)
	}
	for _, s := range soaks {
		if *require && s.build == builds[0] {
			err = errors.Join(err, s.check())
		}
	}
	part := "score"
	if *list != generalList {
		part = *list
	}
	return errors.Join(err, publish(part, report(builds, bugs)))
}

// runMissing runs the soaks whose results are not complete. One that fails does not stop the rest.
func runMissing(ctx context.Context, soaks []*soak, all []bug) error {
	soaks = slices.DeleteFunc(slices.Clone(soaks), func(s *soak) bool { return s.complete(s.build.load(s.flags, s.seed)) })
	var targets []string
	for _, s := range soaks {
		targets = append(targets, s.targets...)
	}
	if err := runMake(ctx, targets...); err != nil {
		return err
	}
	warmUp(ctx, soaks)
	var group errgroup.Group
	group.SetLimit(*jobs)
	problems := make([]error, len(soaks))
	for i, s := range soaks {
		group.Go(func() error {
			if ctx.Err() != nil {
				return nil
			}
			fmt.Fprintf(os.Stderr, "%s: soak %d of %d\n", s, i+1, len(soaks))
			if err := s.run(ctx, all); err != nil && ctx.Err() == nil {
				problems[i] = fmt.Errorf("%s: %w", s, err)
				fmt.Fprintf(os.Stderr, "%s: failed; the error follows at the end\n", s)
			}
			return nil
		})
	}
	return errors.Join(append(problems, group.Wait(), ctx.Err())...)
}

// warmUp starts each system that needs no make once. Rift then has its image, whose creation would
// otherwise count as time of the first soak. That soak reports any error.
func warmUp(ctx context.Context, soaks []*soak) {
	store, started := filepath.Join(*dir, "warm-up"), make(map[string]bool)
	defer os.RemoveAll(store)
	for _, s := range soaks {
		if system := strings.Fields(s.flags)[0]; !started[system] && s.targets[0] == "" {
			started[system] = true
			fmt.Fprintln(os.Stderr, "warm up", system)
			_ = tool.Command(ctx, s.build.program, "sim", system, "--nemesis", "none", "--time", "1ms", "--store", store).Run()
		}
	}
}

// runMake runs make once for each distinct list of arguments.
func runMake(ctx context.Context, lists ...string) error {
	for _, args := range slices.Compact(slices.Sorted(slices.Values(lists))) {
		if args == "" {
			continue
		}
		fmt.Fprintln(os.Stderr, "make", args)
		if output, err := exec.CommandContext(ctx, "make", strings.Fields(args)...).CombinedOutput(); err != nil {
			return fmt.Errorf("make %s: %w\n%s", args, err, output)
		}
	}
	return nil
}

// publish prints Markdown, and puts it between the markers of a part in the page of -write.
func publish(part, markdown string) error {
	if fmt.Print(markdown); *page == "" {
		return nil
	}
	text, err := os.ReadFile(*page)
	if err != nil {
		return err
	}
	begin, end := "<!-- begin "+part+": make score -->\n", "<!-- end "+part+" -->\n"
	before, rest, _ := strings.Cut(string(text), begin)
	_, after, ok := strings.Cut(rest, end)
	if !ok {
		return fmt.Errorf("invalid page %s: must have the lines %q and %q", *page, begin, end)
	}
	return os.WriteFile(*page, []byte(before+begin+"\n"+markdown+"\n"+end+after), 0o644)
}
