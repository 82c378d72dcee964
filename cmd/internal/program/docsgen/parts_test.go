package docsgen

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	beginMarker = regexp.MustCompile(`(?m)^<!-- begin ([\w-]+): make (\w+) -->$`)
	// emptyTable matches the rule under a table's header if no row follows it.
	emptyTable = regexp.MustCompile(`(?m)^\|[-:|]+\|\n[^|]`)
)

func TestEveryGeneratedPartIsFilled(t *testing.T) {
	generated := make(map[string]bool)
	for file, parts := range (Docs{}).parts() {
		for part := range parts {
			generated[path.Join("docs", file)+": "+part] = true
		}
	}
	for _, problem := range checkParts(t, os.DirFS(repository), generated) {
		t.Error(problem)
	}
}

func TestCheckPartsFindsEachProblem(t *testing.T) {
	part := func(name, text string) string {
		return fmt.Sprintf("<!-- begin %s: make docs -->\n%s<!-- end %[1]s -->\n", name, text)
	}
	header := []string{"A", "B"}
	page := part("good", table([][]string{header, {"1", "2"}})) + part("blank", "\n\n") +
		part("header", table([][]string{header})) + part("orphan", "text\n") + "<!-- begin open: make score -->\n"
	got := checkParts(t, fstest.MapFS{"a.md": {Data: []byte(page)}},
		map[string]bool{"a.md: good": true, "a.md: blank": true, "a.md: header": true, "b.md: lost": true})
	want := []string{
		"a.md: blank is empty",
		"a.md: header has a table without rows",
		"a.md: orphan has no generator",
		"a.md: open has no end marker",
		"b.md: lost has no marker",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// checkParts returns the generated parts that are empty, and the markers and generators that lack
// each other. The keys of generated have the form "FILE: PART".
func checkParts(t *testing.T, root fs.FS, generated map[string]bool) (problems []string) {
	t.Helper()
	unplaced := maps.Clone(generated)
	for _, name := range sources(t, root) {
		if path.Ext(name) != ".md" {
			continue
		}
		page, err := fs.ReadFile(root, name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range beginMarker.FindAllStringSubmatch(string(page), -1) {
			part, target := name+": "+m[1], m[2]
			delete(unplaced, part)
			_, rest, _ := strings.Cut(string(page), m[0])
			text, _, ended := strings.Cut(rest, "<!-- end "+m[1]+" -->")
			switch {
			case !ended:
				problems = append(problems, part+" has no end marker")
			case target == "docs" && !generated[part]:
				problems = append(problems, part+" has no generator")
			case strings.TrimSpace(text) == "":
				problems = append(problems, part+" is empty")
			case emptyTable.MatchString(text + "\n"):
				problems = append(problems, part+" has a table without rows")
			}
		}
	}
	for _, part := range slices.Sorted(maps.Keys(unplaced)) {
		problems = append(problems, part+" has no marker")
	}
	return problems
}
