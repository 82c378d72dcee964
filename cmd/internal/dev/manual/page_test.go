package manual

import (
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

const repository = "../../../.."

// A page is a Markdown file of the manual.
type page struct {
	name  string // its path in the repository
	lines []string
	steps []step
}

// A step is something that a page asks its reader to do: run a command, or write a file.
type step struct {
	line    int // the index of its first line in the page
	command string
	shown   []string // the command's output, which begins at the line shownAt
	shownAt int

	file string
	text []string // the file's lines, or the changes to them
	diff bool
}

var (
	notRun   = regexp.MustCompile(`^<!-- not run: \S.* -->$`)
	fileName = regexp.MustCompile(`^(?:#|//|---) ([\w-]+\.\w+)$`)
)

// besideTheCode lists the pages outside docs that have commands for a reader.
var besideTheCode = []string{
	"cmd/internal/dev/kubelab/README.md",
	"cmd/internal/dev/machines/README.md", "nemesis/lossyfs/README.md",
}

// pages returns the names of the README, of those pages, and of all pages below docs.
func pages(t *testing.T) []string {
	names := append([]string{"README.md"}, besideTheCode...)
	err := fs.WalkDir(os.DirFS(repository), "docs", func(name string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(name, ".md") {
			names = append(names, name)
		}
		return err
	})
	must(t, err)
	return names
}

func readPage(t *testing.T, name string) *page {
	return parse(name, read(t, filepath.Join(repository, name)))
}

func parse(name, text string) *page {
	p := &page{name: name, lines: strings.Split(text, "\n")}
	previous := "" // the last line that was not blank
	for i := 0; i < len(p.lines); i++ {
		line, steps := p.lines[i], []step(nil)
		if language, fenced := strings.CutPrefix(line, "```"); fenced {
			block := p.linesFrom(i+1, func(l string) bool { return l != "```" })
			if language == "sh" {
				steps = commands(block, i+1)
			} else if m := fileName.FindStringSubmatch(p.lines[i+1]); m != nil {
				steps = []step{{line: i + 1, file: m[1], text: block[1:], diff: language == "diff"}}
			}
			i += len(block) + 1
		} else if indented(line) && (i == 0 || p.lines[i-1] == "" || notRun.MatchString(previous)) {
			block := p.linesFrom(i, func(l string) bool { return indented(l) || l == "" })
			steps = commands(block, i)
			i += len(block) - 1
		}
		if !notRun.MatchString(previous) {
			p.steps = append(p.steps, steps...)
		}
		if line != "" {
			previous = line
		}
	}
	return p
}

func indented(line string) bool { return strings.HasPrefix(line, "    ") }

// linesFrom returns the lines from start on for which keep is true.
func (p *page) linesFrom(start int, keep func(string) bool) []string {
	end := start
	for end < len(p.lines) && keep(p.lines[end]) {
		end++
	}
	return p.lines[start:end]
}

// commands splits a block that begins at the line start into commands and their output.
func commands(block []string, start int) (steps []step) {
	prompts, continued := false, false
	for i, line := range block {
		line = strings.TrimPrefix(line, "    ")
		command, prompt := strings.CutPrefix(line, "$ ")
		prompts = prompts || prompt
		switch last := len(steps) - 1; {
		case line == "" || strings.HasPrefix(line, "#") && !prompts:
		case continued || !prompts && last >= 0 && strings.HasPrefix(line, " "):
			steps[last].command += "\n" + line
			steps[last].shownAt++
		case prompts && !prompt:
			steps[last].shown = append(steps[last].shown, line)
		default:
			steps = append(steps, step{line: start + i, command: command, shownAt: start + i + 1})
		}
		continued = strings.HasSuffix(line, `\`)
	}
	return steps
}

// write creates or changes the step's file in dir. The hunks of a diff are separated by "@@".
func (s step) write(t *testing.T, dir string) {
	path, text := filepath.Join(dir, s.file), strings.Join(s.text, "\n")+"\n"
	if s.diff {
		hunks := strings.Split(text, "@@\n")
		text = read(t, path)
		for _, hunk := range hunks {
			before := regexp.MustCompile(`(?m)^(\+.*\n|.)`).ReplaceAllString(hunk, "")
			after := regexp.MustCompile(`(?m)^(-.*\n|.)`).ReplaceAllString(hunk, "")
			if strings.Count(text, before) != 1 {
				t.Fatalf("%s must have these lines once:\n%s", s.file, before)
			}
			text = strings.Replace(text, before, after, 1)
		}
	}
	must(t, os.WriteFile(path, []byte(text), 0o644))
}

func TestParse(t *testing.T) {
	got := parse("", strings.Join([]string{
		"- A list item",
		"    that continues.",
		"",
		"    one \\",
		"      two",
		"    # a comment",
		"",
		"<!-- not run: a synopsis -->",
		"",
		"    never",
		"",
		"```yaml",
		"# a.yaml",
		"    key: 1",
		"```",
		"<!-- not run: -->",
		"",
		"    $ three",
		"    ...",
		"    output",
		"```sh",
		"four",
		"```",
	}, "\n")).steps
	want := []step{
		{line: 3, command: "one \\\n  two", shownAt: 5},
		{line: 12, file: "a.yaml", text: []string{"    key: 1"}},
		{line: 17, command: "three", shown: []string{"...", "output"}, shownAt: 18},
		{line: 21, command: "four", shownAt: 22},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
