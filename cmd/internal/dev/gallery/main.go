// Command gallery measures how soon a soak finds known defects and anomalies of other stores, and
// writes the results as tables. `make gallery` builds what it needs, and runs it.
//
// Each bug in gallery.yaml gets a soak with default settings. A defect that it finds is tested on
// the release with the fix, and documented behaviour is replayed. The current release or the safe
// setting then gets a soak of its own, which may find unreported bugs.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"rift/cmd/internal/dev/tool"
)

var (
	rift    = flag.String("rift", "bin/rift", "the rift program")
	dir     = flag.String("dir", "bin/gallery", "the directory for the soaks, which are resumed; remove it to start again")
	only    = flag.String("only", "", "a regular expression for the names of the bugs to search for")
	limit   = flag.Duration("time", 30*time.Minute, "how long to search for each bug")
	hunt    = flag.Duration("hunt", 30*time.Minute, "how long to soak each fixed version or safe setting; 0 skips them")
	seed    = flag.Int64("seed", 1, "the seed of the soaks")
	cluster = flag.String("cluster", "auto", "where the nodes run, as for rift soak; defects are always searched for in the simulation")
	replays = flag.Int("replays", 5, "how often to replay a finding of documented behaviour")
	jobs    = flag.Int("jobs", 1, "how many bugs to search for at once")
	page    = flag.String("write", "", "a Markdown file in which to update the tables' rows, such as docs/internals/gallery.md")
	require = flag.Bool("require", false, "fail if a bug is missed, or a fixed version has a finding or no valid run")
)

func main() { tool.Main("gallery", measureAll) }

func measureAll(ctx context.Context) error {
	all, err := parse(list)
	if err != nil {
		return err
	}
	wanted, err := regexp.Compile(*only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	var (
		mu       sync.Mutex
		problems []error
		measured = make(rows)
		searches errgroup.Group
		picked   []bug
	)
	for _, b := range all {
		switch file := b.missing(); {
		case !wanted.MatchString(b.Name):
		case file != "":
			fmt.Fprintf(os.Stderr, "%s: skipped, since %s does not exist; see docs/internals/gallery.md\n", b.Name, file)
		default:
			picked = append(picked, b)
		}
	}
	if len(picked) == 0 {
		return fmt.Errorf("-only: no bug that can be run matches %q", *only)
	}
	searches.SetLimit(max(1, *jobs))
	for _, b := range picked {
		searches.Go(func() error {
			fmt.Fprintf(os.Stderr, "%s: searching for up to %s\n", b.Name, *limit)
			r, err := measure(ctx, b)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				fmt.Fprintf(os.Stderr, "%s: failed; the error follows at the end\n", b.Name)
				problems = append(problems, fmt.Errorf("%s: %w", b.Name, err))
				return nil
			}
			if c := r.control; *require && (!r.found || c != nil && (c.invalid > 0 || c.valid == 0)) {
				problems = append(problems, fmt.Errorf("%s was missed, or its fixed version did not pass", b.Name))
			}
			lines := rowsOf(b, r)
			maps.Copy(measured, lines)
			fmt.Fprint(os.Stderr, lines[b.Name], lines[b.Fixed])
			return updatePage(*page, all, lines)
		})
	}
	problems = append(problems, searches.Wait())
	fmt.Print(measured.tables(picked))
	return errors.Join(problems...)
}
