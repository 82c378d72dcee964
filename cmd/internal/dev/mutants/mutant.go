package main

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

//go:embed mutants.txt
var list string

// A mutant is a small change that makes the node wrong.
type mutant struct {
	name, class string
	file        string // below node/
	doc         string // what is wrong
	edits       []edit
	aside       bool // nobody may tune the search to find it
}

type edit struct{ old, new string }

// parse parses a list of mutants, in the format that mutants.txt describes.
func parse(text string) (all []mutant, err error) {
	for block := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		lines := strings.Split(block, "\n")
		head := strings.Fields(lines[0])
		if strings.HasPrefix(block, "#") {
			continue
		}
		if len(head) != 3 || len(lines) < 4 || len(lines)%2 != 0 {
			return nil, fmt.Errorf("invalid mutant %q: must have a name, a class and a file, a description, and edits", lines[0])
		}
		m := mutant{name: head[0], class: head[1], file: head[2], doc: lines[1], aside: len(all)%3 == 2}
		for i := 2; i < len(lines); i += 2 {
			old, removes := strings.CutPrefix(lines[i], "- ")
			replacement, adds := strings.CutPrefix(lines[i+1], "+")
			if !removes || !adds {
				return nil, fmt.Errorf("invalid edit %q of %s: must be a line with - and a line with +", lines[i], m.name)
			}
			m.edits = append(m.edits, edit{old, strings.TrimSpace(replacement)})
		}
		all = append(all, m)
	}
	return all, nil
}

// path returns the path of the mutant's file in the repository at root.
func (m mutant) path(root string) string { return filepath.Join(root, "node", m.file) }

// source returns the mutant's file with its edits.
func (m mutant) source(root string) ([]byte, error) {
	text, err := os.ReadFile(m.path(root))
	if err != nil {
		return nil, err
	}
	for _, e := range m.edits {
		old := regexp.MustCompile(strings.Join(strings.Fields(regexp.QuoteMeta(e.old)), `\s+`))
		if n := len(old.FindAllIndex(text, -1)); n != 1 {
			return nil, fmt.Errorf("%s: %q occurs %d times in %s, and must occur once; update mutants.txt", m.name, e.old, n, m.file)
		}
		text = old.ReplaceAllLiteral(text, []byte(e.new))
	}
	return text, nil
}
