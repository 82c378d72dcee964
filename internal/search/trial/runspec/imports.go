package runspec

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/container/containerspec"
)

// maxInputs is the max total size in bytes of the files that a run saves for one client, script or
// image.
const maxInputs = 8 << 20

// imports finds the files that a command or script needs, in any language: the nearby files that it
// mentions, and so on recursively. It skips installed packages.
type imports struct {
	dirs  []string // searched in addition to the mentioning file's directory
	files []string
	size  int64
}

var (
	identifier = regexp.MustCompile(`[\w.-]+`)
	upwards    = regexp.MustCompile(`(\.\./)+`)
	// modules are the file extensions that import statements omit.
	modules = strings.Fields(".py .js .mjs .cjs .ts .rb .lua .pm .php .java .class .exs")
	// implied are the files that runtimes read without an import.
	implied   = strings.Fields("__init__.py __main__.py index.js package.json go.mod go.sum")
	installed = strings.Fields("node_modules venv vendor __pycache__")
)

// scan adds the files that text mentions. The text belongs to a file in dir.
func (im *imports) scan(dir, text string) {
	names := make(map[string]bool)
	for _, word := range append(identifier.FindAllString(text, -1), implied...) {
		names[word] = true
		for part := range strings.SplitSeq(word, ".") {
			names[part] = true
		}
	}
	dirs := append([]string{dir}, im.dirs...)
	for _, up := range upwards.FindAllString(text, -1) {
		dirs = append(dirs, filepath.Join(dir, up))
	}
	slices.Sort(dirs)
	for _, dir := range slices.Compact(dirs) {
		im.look(dir, text, names)
	}
}

// look adds the mentioned files in dir, and descends into mentioned subdirectories.
func (im *imports) look(dir, text string, names map[string]bool) {
	entries, _ := os.ReadDir(dir) // what cannot be read was not imported
	isGo := strings.Contains(text, "go run ") || strings.Contains(text, "package main")
	for _, e := range entries {
		name, ext := e.Name(), filepath.Ext(e.Name())
		path := filepath.Join(dir, name)
		switch {
		case e.IsDir():
			if names[name] && !slices.Contains(installed, name) && !isGenerated(path) {
				im.look(path, text, names)
			}
		case names[name] && (ext != "" || strings.Contains(text, "/"+name)),
			slices.Contains(modules, ext) && names[strings.TrimSuffix(name, ext)],
			isGo && ext == ".go" && !strings.HasSuffix(name, "_test.go"):
			im.add(path)
		}
	}
}

// add adds a file and those that it mentions, up to the size limit.
func (im *imports) add(path string) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || slices.Contains(im.files, path) || im.size+info.Size() > maxInputs {
		return
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return
	}
	im.files, im.size = append(im.files, path), im.size+info.Size()
	ext := filepath.Ext(path)
	code := slices.Contains(modules, ext) || ext == ".go" || ext == ".sh" || strings.HasPrefix(string(content), "#!")
	if code && containerspec.Content(content).IsText() {
		im.scan(filepath.Dir(path), string(content))
	}
}

// isGenerated reports whether dir is a .git directory or a results directory.
func isGenerated(dir string) bool {
	runs, _ := filepath.Glob(filepath.Join(dir, "*", "*", history.NodesDir))
	return filepath.Base(dir) == ".git" || slices.ContainsFunc(runs, func(nodes string) bool {
		began, _, _ := strings.Cut(filepath.Base(filepath.Dir(nodes)), "-")
		_, err := time.Parse(history.FolderTime, began)
		return err == nil
	})
}
