//go:build linux && amd64

package kernel

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "regenerate the manual's table of system calls")

func TestTheTableListsEachCallOnce(t *testing.T) {
	count := make(map[string]int)
	for _, s := range table() {
		for _, c := range s.calls {
			for name := range strings.FieldsSeq(c.names) {
				count[name]++
			}
			if deviates := c.support != full && c.support != unsupported; deviates != (c.note != "") {
				t.Errorf("%s: the note %q does not fit the level of support", c.names, c.note)
			}
		}
	}
	for _, name := range slices.Concat(firstNames, laterNames) {
		if count[name] != 1 {
			t.Errorf("%s is listed %d times", name, count[name])
		}
		delete(count, name)
	}
	for name := range count {
		t.Errorf("%s is not a system call", name)
	}
}

// markdown returns the table as the manual has it. The calls of a level share a row if they have
// no note.
func markdown() string {
	var b strings.Builder
	for _, s := range table() {
		fmt.Fprintf(&b, "\n## %s\n\n| Calls | Support | Difference from Linux |\n|---|---|---|\n", s.title)
		for level, word := range slices.Backward([]string{"unsupported", "refused", "ignored", "partial", "full"}) {
			row := func(names, note string) {
				fmt.Fprintf(&b, "| `%s` | %s | %s |\n", strings.Join(strings.Fields(names), "`, `"), word, note)
			}
			plain := ""
			for _, c := range s.calls {
				if c.support == support(level) && c.note == "" {
					plain += " " + c.names
				} else if c.support == support(level) {
					row(c.names, c.note)
				}
			}
			if plain != "" {
				row(plain, "")
			}
		}
	}
	return b.String()
}

func TestTheManualHasTheTable(t *testing.T) {
	const page, marker = "README.md", "<!-- The rest of this page is generated: make docs -->\n"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	intro, generated, _ := strings.Cut(string(text), marker)
	if *update {
		if err := os.WriteFile(page, []byte(intro+marker+markdown()), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if generated != markdown() {
		t.Errorf("%s is stale; run `make docs`", page)
	}
}

// A call that took a path without a stop would not find this machine's files.
func TestCallsWithPathsStop(t *testing.T) {
	for nr := range pathCalls {
		if calls[nr].handle == nil {
			t.Errorf("%s runs without a stop", callName(nr))
		}
	}
}
