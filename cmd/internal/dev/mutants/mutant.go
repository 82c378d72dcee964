package main

import (
	_ "embed"
	"fmt"
	"strings"
)

//go:embed mutants.txt
var list string

// A mutant is a small change that makes the node wrong.
type mutant struct {
	name, class string
	file        string // below node/
	doc         string // what is wrong
	old, new    string
}

// parse parses a list of mutants, in the format that mutants.txt describes.
func parse(text string) (all []mutant, err error) {
	for block := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		lines := strings.Split(block, "\n")
		head := strings.Fields(lines[0])
		if strings.HasPrefix(block, "#") {
			continue
		}
		if len(head) != 3 || len(lines) != 4 || !strings.HasPrefix(lines[2], "- ") || !strings.HasPrefix(lines[3], "+") {
			return nil, fmt.Errorf("invalid mutant %q: must have a name, a class and a file, a description, a line with - and a line with +", lines[0])
		}
		all = append(all, mutant{head[0], head[1], head[2], lines[1], lines[2][2:], strings.TrimSpace(lines[3][1:])})
	}
	return all, nil
}
