package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"rift/harness/history"
)

const (
	defectHead = "| Name | System | Public report | CPU minutes | Test of the fix |\n|---|---|---|--:|---|\n"
	bugHead    = "| Name | System | Public report | Minutes to find | Replays |\n|---|---|---|--:|--:|\n"
	fixedHead  = "| System and flags | Runs |\n|---|---|\n"
	// the lines around the tables in a page
	begin, end = "<!-- begin gallery: make gallery -->\n", "<!-- end gallery -->\n"

	missed, notRun = "| missed in ", "| not run |"
)

// rows holds the measured lines of the tables. The key is a line's first cell: the name of a bug,
// or the flags of a fixed version, which several bugs may share.
type rows map[string]string

// about returns the cells that describe a bug.
func about(b bug) string {
	name := "`" + b.Name + "`"
	if b.Unseen {
		name += " (new)"
	}
	return fmt.Sprintf("| %s | %s | [%s](%s)", name, b.System, b.What, b.Report)
}

// rowsOf returns the line of a bug, and that of its fixed version if that was soaked.
func rowsOf(b bug, r result) rows {
	note := ""
	if *cluster == history.Simulated {
		note = ", simulated"
	}
	minutes := fmt.Sprintf("%.1f", r.took.Minutes())
	if !b.Defect {
		minutes += note
	}
	if r.found {
		minutes = "| " + minutes
	} else {
		minutes = missed + minutes
	}
	lines := rows{b.Name: strings.TrimSpace(fmt.Sprintf("%s %s | %s", about(b), minutes, r.checked)) + " |\n"}
	if c := r.control; c != nil {
		lines[b.Fixed] = fmt.Sprintf("| `%s` | %d valid, %d unknown, %d invalid%s |\n", b.Fixed, c.valid, c.unknown, c.invalid, note)
	}
	return lines
}

// tables returns a section each for the defects, the documented behaviours and the fixed versions.
// It leaves out empty sections, and lists whatever has no line as not run.
func (r rows) tables(all []bug) string {
	var defects, documented []bug
	for _, b := range all {
		if b.Defect {
			defects = append(defects, b)
		} else {
			documented = append(documented, b)
		}
	}
	sections := []string{
		r.bugTable("Defects", "defects", defectHead, defects),
		r.bugTable("Documented behaviour", "anomalies that follow from a store's settings or design", bugHead, documented),
		r.fixedTable(all),
	}
	return strings.Join(slices.DeleteFunc(sections, func(s string) bool { return s == "" }), "\n")
}

// bugTable returns a section that counts and lists some bugs. The noun says what they are.
func (r rows) bugTable(title, noun, head string, bugs []bug) string {
	if len(bugs) == 0 {
		return ""
	}
	lines, found, untried := head, 0, 0
	for _, b := range bugs {
		if line := r[b.Name]; line == "" {
			untried++
		} else if !strings.Contains(line, missed) {
			found++
		}
		lines += cmp.Or(r[b.Name], about(b)+" "+notRun+" |\n")
	}
	summary := fmt.Sprintf("Rift found %d of %d %s", found, len(bugs), noun)
	if untried > 0 {
		summary += fmt.Sprintf(" (%d not run)", untried)
	}
	return fmt.Sprintf("### %s\n\n%s.\n\n%s", title, summary, lines)
}

// fixedTable returns a section that lists each of the bugs' fixed versions once.
func (r rows) fixedTable(bugs []bug) string {
	lines, listed := "", make(map[string]bool)
	for _, b := range bugs {
		if b.Fixed != "" && !listed[b.Fixed] {
			listed[b.Fixed] = true
			lines += cmp.Or(r[b.Fixed], fmt.Sprintf("| `%s` %s\n", b.Fixed, notRun))
		}
	}
	if lines == "" {
		return ""
	}
	return "### Fixed versions and safe settings\n\n" + fixedHead + lines
}

// updatePage replaces some lines of the tables in a file, unless the path is empty.
func updatePage(path string, all []bug, changed rows) error {
	if path == "" {
		return nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	before, rest, _ := strings.Cut(string(text), begin)
	old, after, ok := strings.Cut(rest, end)
	if !ok {
		return fmt.Errorf("invalid page %s: must have the lines %q and %q", path, begin, end)
	}
	lines := make(rows)
	for line := range strings.Lines(old) {
		if cells := strings.Split(line, "`"); len(cells) > 2 && !strings.Contains(line, notRun) {
			lines[cells[1]] = line
		}
	}
	maps.Copy(lines, changed)
	return os.WriteFile(path, []byte(before+begin+"\n"+lines.tables(all)+"\n"+end+after), 0o644)
}
