package manual

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	answer   = regexp.MustCompile(`(?m)^(.*\?)\n\t(\S+)#(\S+)$`)
	pageLink = regexp.MustCompile(`\]\(([\w./-]+\.md)[#)]`)
)

func TestEachQuestionHasACommandNearTheREADME(t *testing.T) {
	near := []string{"README.md"}
	for range 2 {
		for _, name := range near {
			for _, m := range pageLink.FindAllStringSubmatch(strings.Join(readPage(t, name).lines, "\n"), -1) {
				near = append(near, path.Join(path.Dir(name), m[1]))
			}
		}
	}
	questions := read(t, "testdata/questions.txt")
	answers := answer.FindAllStringSubmatch(questions, -1)
	if asked := strings.Count(questions, "?\n"); len(answers) != asked || asked == 0 {
		t.Errorf("%d of %d questions name their answer", len(answers), asked)
	}
	for _, m := range answers {
		question, name, anchor := m[1], m[2], m[3]
		if !slices.Contains(near, name) {
			t.Errorf("%s\n%s is more than two links from the README", question, name)
		} else if !slices.ContainsFunc(readPage(t, name).section(anchor), indented) {
			t.Errorf("%s\n%s has no section #%s with a command", question, name, anchor)
		}
	}
}

// section returns the lines between a heading and the next one.
func (p *page) section(anchor string) []string {
	isHeading := func(line string) bool { return strings.HasPrefix(line, "##") }
	at := slices.IndexFunc(p.lines, func(line string) bool {
		_, title, found := strings.Cut(line, "# ")
		return found && strings.ReplaceAll(strings.ToLower(title), " ", "-") == anchor
	})
	if at < 0 {
		return nil
	}
	return p.linesFrom(at+1, func(line string) bool { return !isHeading(line) })
}
