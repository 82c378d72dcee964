// Command searchbench measures what a simulated search gets from its CPU time, beside an earlier
// build of Rift. `make searchbench` builds both, and runs it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"rift/cmd/internal/dev/tool"
)

var (
	rift     = flag.String("rift", "bin/rift", "the rift program")
	earlier  = flag.String("earlier", "", "the rift program to compare it with")
	dir      = flag.String("dir", "bin/searchbench", "the directory for the runs")
	systems  = flag.String("systems", "etcd,postgres,zookeeper,bbolt", "the ready systems to measure")
	soakTime = flag.Duration("time", 3*time.Minute, "the length of each soak")
)

func main() { tool.Main("searchbench", compare) }

// compare prints a Markdown table with a row for each system.
func compare(ctx context.Context) error {
	if *earlier == "" {
		return errors.New("-earlier is required")
	}
	fmt.Println("| Store | CPU s per virtual s | Ratio | Distinct faults per CPU s | Ratio | CPU s of a start |")
	fmt.Println("|---|--:|--:|--:|--:|--:|")
	for system := range strings.SplitSeq(*systems, ",") {
		now, err := build{*rift, system, filepath.Join(*dir, system, "now")}.measure(ctx, "--jobs", "1")
		if err != nil {
			return err
		}
		was, err := build{*earlier, system, filepath.Join(*dir, system, "earlier")}.measure(ctx)
		if err != nil {
			return err
		}
		fmt.Printf("| %s | %.3f (%.3f) | %.2f | %.2f (%.2f) | %.1f | %.1f (%.1f) |\n", system,
			now.perSecond, was.perSecond, now.perSecond/was.perSecond, now.faults, was.faults, now.faults/was.faults, now.start, was.start)
	}
	fmt.Println("\nThe figures of the earlier build are in brackets.")
	return nil
}
