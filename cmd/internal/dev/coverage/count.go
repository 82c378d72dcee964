package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A count is a number of statements, and how many of them were reached.
type count struct{ reached, all int }

func (c count) plus(d count) count { return count{c.reached + d.reached, c.all + d.all} }

func (c count) String() string {
	// Rounded down, so that a goal is never met by rounding.
	return fmt.Sprintf("%5.1f %%  %5d of %5d", float64(1000*c.reached/max(c.all, 1))/10, c.reached, c.all)
}

// block matches a line of a profile: the file, the place, the statements and the executions.
var block = regexp.MustCompile(`^rift/(.+):\S+ (\d+) (\d+)$`)

// parseProfile returns the counts of the files below node/, by their paths in the repository.
func parseProfile(text []byte) (map[string]count, error) {
	files := make(map[string]count)
	for lines := bufio.NewScanner(bytes.NewReader(text)); lines.Scan(); {
		m := block.FindStringSubmatch(lines.Text())
		if m == nil || !strings.HasPrefix(m[1], "node/") {
			continue
		}
		var c count
		if c.all, _ = strconv.Atoi(m[2]); m[3] != "0" {
			c.reached = c.all
		}
		files[m[1]] = files[m[1]].plus(c)
	}
	if len(files) == 0 {
		return nil, errors.New("the profile has no statements of the node")
	}
	return files, nil
}

// statements matches the sizes of the blocks in the output of `go tool cover`.
var statements = regexp.MustCompile(`(?m)^\t\t(\d+), // \d+$`)

// addUnlinked adds the files of the packages that the profile lacks, with nothing reached.
func addUnlinked(files map[string]count) error {
	linked := make(map[string]bool)
	for file := range files {
		linked[path.Dir(file)] = true
	}
	listed, err := exec.Command("go", "list", "-f", `{{range .GoFiles}}{{$.ImportPath}}/{{.}} {{end}}`, "./node/...").Output()
	if err != nil {
		return fmt.Errorf("list the node's files: %w", err)
	}
	for file := range strings.FieldsSeq(string(listed)) {
		if file = strings.TrimPrefix(file, "rift/"); linked[path.Dir(file)] {
			continue
		}
		instrumented, err := exec.Command("go", "tool", "cover", "-mode=set", file).Output()
		if err != nil {
			return fmt.Errorf("count the statements of %s: %w", file, err)
		}
		for _, m := range statements.FindAllSubmatch(instrumented, -1) {
			n, _ := strconv.Atoi(string(m[1]))
			files[file] = files[file].plus(count{all: n})
		}
	}
	return nil
}

// exclusions are the code that each total leaves out, in addition to that of the totals before it.
var exclusions = []struct {
	total string
	files *regexp.Regexp
}{
	{"all of node/...", regexp.MustCompile(`^$`)},
	{"without generated code and test support", regexp.MustCompile(`\.pb\.go$|^node/internal/nodetest/|^node/certs/authority\.go$`)},
	{"also without planted bugs", regexp.MustCompile(`/(bugs(_\w+)?|defects)\.go$`)},
}

// report prints the counts of each package, and the totals.
func report(w io.Writer, files map[string]count) {
	packages := make(map[string]count)
	for file, c := range files {
		packages[path.Dir(file)] = packages[path.Dir(file)].plus(c)
	}
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		fmt.Fprintf(w, "%-42s %s\n", name, packages[name])
	}
	fmt.Fprintln(w)
	left := maps.Clone(files)
	for _, e := range exclusions {
		maps.DeleteFunc(left, func(file string, _ count) bool { return e.files.MatchString(file) })
		var total count
		for _, c := range left {
			total = total.plus(c)
		}
		fmt.Fprintf(w, "%-42s %s\n", e.total, total)
	}
}
