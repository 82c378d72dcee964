package starter

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
)

// Existing returns the workflow for a system file that dir or one of its subdirectories has
// already, or nothing if there is none. name selects one of several, and may be empty.
func Existing(dir, name string) ([]File, error) {
	var found []string
	var program string
	for _, pattern := range []string{"*.y*ml", "*/*.y*ml"} {
		paths, _ := fs.Glob(os.DirFS(dir), pattern) // the pattern is valid
		for _, path := range paths {
			own, ok := systemfile.Recognize(filepath.Join(dir, path))
			if stem := strings.TrimSuffix(path, filepath.Ext(path)); ok && slices.Contains([]string{"", path, stem, filepath.Base(stem)}, name) {
				if found, program = append(found, path), own; strings.Contains(own, "/") && !filepath.IsAbs(own) {
					program = "./" + filepath.Join(filepath.Dir(path), own)
				}
			}
		}
	}
	if len(found) > 1 {
		return nil, usage.Errorf("found several system files: %s; choose one with --name", strings.Join(found, ", "))
	} else if len(found) == 0 {
		return nil, nil
	}
	p := Look(dir)
	if p.Choose(dir, "program", program); isFile(filepath.Join(dir, "Makefile")) && p.Build != "" {
		p.Build = "make"
	}
	files := p.workflowFiles(found[0])
	return lists.Filter(files, func(f File) bool { return f.Path != p.atTop(knownFile) || !isFile(filepath.Join(dir, f.Path)) }), nil
}
