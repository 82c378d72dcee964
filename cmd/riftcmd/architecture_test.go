package riftcmd

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const repository = "../.."

// A layer is a set of packages, with the layers that they may import besides their own.
type layer struct {
	name    string
	roots   []string // a package belongs to the layer with the longest matching root
	imports []string
}

// layers are the rules in docs/internals/architecture.md, from the bottom up.
var layers = []layer{
	{"helpers", []string{"internal"}, nil},
	{"manual", []string{"docs"}, nil},
	{"examples", []string{"docs/examples"}, nil},
	{"node", []string{"node"}, []string{"helpers"}},
	{"history", []string{"harness/history", "internal/history"}, []string{"helpers"}},
	{"checker", []string{"checker"}, []string{"helpers", "history"}},
	{"workloads", []string{"workloads", "harness/gen"}, []string{"helpers", "history", "checker"}},
	{"nemesis", []string{"nemesis"}, []string{"helpers", "history"}},
	{"system files", []string{"internal/systemfile"}, []string{"helpers", "history", "checker", "workloads", "nemesis"}},
	{"harness", []string{"harness"}, []string{"helpers", "history", "checker", "workloads", "nemesis", "system files"}},
	{"findings", []string{"internal/search/ledger", "internal/prose"}, []string{"helpers", "history", "checker"}},
	{"reports", []string{"reports"}, []string{"helpers", "history", "checker", "findings"}},
	{"trials", []string{"internal/search"}, belowTrials},
	{"commands", []string{"cmd"}, append(belowTrials, "trials", "manual")},
}

var belowTrials = []string{"helpers", "node", "history", "checker", "workloads", "nemesis", "system files", "harness", "findings", "reports"}

// testSupport are the packages that only tests may import. They belong to no layer.
var testSupport = []string{
	"checker/internal/checkertest", "cmd/internal/e2e", "harness/built", "harness/careless", "harness/need", "harness/internal/hosttest",
	"internal/base/bubble", "internal/browsertest", "nemesis/internal/faulttest", "node/internal/nodetest",
}

// layerOf returns the layer of a package, or the zero layer if it has none.
func layerOf(pkg string) (found layer) {
	if slices.Contains(testSupport, pkg) {
		return found
	}
	longest := 0
	for _, l := range layers {
		for _, root := range l.roots {
			if strings.HasPrefix(pkg+"/", root+"/") && len(root) > longest {
				found, longest = l, len(root)
			}
		}
	}
	return found
}

// mayImport reports whether the layer rules allow an import.
func mayImport(pkg, imported string) bool {
	if strings.HasPrefix(pkg, "docs/") || slices.Contains(testSupport, pkg) {
		return true
	}
	from, to := layerOf(pkg), layerOf(imported)
	return to.name != "" && (from.name == to.name || slices.Contains(from.imports, to.name))
}

func TestImportsFollowTheLayers(t *testing.T) {
	for pkg, imports := range sourceImports(t) {
		for _, imported := range imports {
			if !mayImport(pkg, imported) {
				t.Errorf("%s must not import %s; see docs/internals/architecture.md", pkg, imported)
			}
		}
	}
}

func TestTheEnginesImportNeitherSubject(t *testing.T) {
	imports := sourceImports(t)
	for _, engine := range []string{"ledger", "soak", "shrinker", "fix"} {
		all := imports["internal/search/"+engine]
		if len(all) == 0 || slices.ContainsFunc(all, regexp.MustCompile(`^internal/search/(stores|commands)`).MatchString) {
			t.Errorf("%s imports %q", engine, all)
		}
	}
}

func TestLayerRules(t *testing.T) {
	for i, l := range layers {
		for _, name := range l.imports {
			if !slices.ContainsFunc(layers[:i], func(below layer) bool { return below.name == name }) {
				t.Errorf("layer %s may import %s, which is not below it", l.name, name)
			}
		}
	}
	for pkg, imported := range map[string]string{
		"internal/base/sched": "harness/history",
		"harness/history":     "harness",
		"nemesis":             "harness",
		"harness":             "node",
		"reports":             "nemesis",
		"cmd/riftcmd":         "docs/examples",
		"cmd/rift":            "harness/need",
	} {
		if mayImport(pkg, imported) {
			t.Errorf("the rules let %s import %s", pkg, imported)
		}
	}
}

// sourceImports parses every source that is no test: package -> packages of ours that it imports.
func sourceImports(t *testing.T) map[string][]string {
	t.Helper()
	used := make(map[string][]string)
	eachSource(t, func(path string) error {
		if strings.HasSuffix(path, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		pkg := strings.TrimPrefix(filepath.ToSlash(filepath.Dir(path)), repository+"/")
		used[pkg] = append(used[pkg], []string{}...)
		for _, i := range file.Imports {
			target, err := strconv.Unquote(i.Path.Value)
			if err != nil {
				return err
			}
			if ours, ok := strings.CutPrefix(target, "rift/"); ok {
				used[pkg] = append(used[pkg], ours)
			}
		}
		return nil
	})
	return used
}

// TestNobodySkipsInSilence holds tests to harness/need, which lists what was not tested, and fails
// where it is required.
func TestNobodySkipsInSilence(t *testing.T) {
	skip := regexp.MustCompile(`\w\.Skip(f|Now)?\(`)
	tests := 0
	eachSource(t, func(path string) error {
		if !strings.HasSuffix(path, "_test.go") {
			return nil
		}
		tests++
		source, err := os.ReadFile(path)
		if at := skip.FindIndex(source); at != nil {
			t.Errorf("%s:%d: a test skips by itself; harness/need does it loudly", path, 1+strings.Count(string(source[:at[0]]), "\n"))
		}
		return err
	})
	if tests == 0 {
		t.Error("no tests were found")
	}
}

func TestVirtualTimeGoesThroughPackageBubble(t *testing.T) {
	direct := regexp.MustCompile(`synctest\.Test\(`)
	eachSource(t, func(path string) error {
		source, err := os.ReadFile(path)
		if strings.HasSuffix(path, "_test.go") && direct.Match(source) {
			t.Errorf("%s may crash the race detector; call bubble.Test instead", path)
		}
		return err
	})
}

// eachSource visits our sources in Go, tests included.
func eachSource(t *testing.T, visit func(path string) error) {
	t.Helper()
	err := filepath.WalkDir(repository, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if name := e.Name(); e.IsDir() && (name == "testdata" || name == "bin" || name != ".." && name != "." && strings.HasPrefix(name, ".")) {
			return fs.SkipDir
		}
		if e.IsDir() || !strings.HasSuffix(path, ".go") {
			return nil
		}
		return visit(path)
	})
	if err != nil {
		t.Fatal(err)
	}
}
