package runspec

import (
	"slices"

	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
)

// Digest returns the SHA-256 of a file, in hex.
func Digest(path string) (string, error) { return digestOf(path) }

// FilesOf returns the absolute paths of the files that a system is made of, as far as they are
// known without running it.
func FilesOf(s harness.System, o Options) []string {
	files := []string{o.Program, o.Upgrade, o.UpgradeFrom}
	if c, ok := s.(*custom.System); ok {
		f := c.File()
		for _, path := range programsOf(&f) {
			files = append(files, *path)
		}
		inputs, _ := inputsOf(f)
		files = append(append(files, f.Path), inputs...)
	} else if l, err := s.Launch(harness.Node{}, []harness.Node{{}}, history.Test{Nodes: 1}); err == nil {
		files = append(files, l.Program)
	}
	for i, path := range files {
		files[i] = absolute(path)
	}
	return slices.DeleteFunc(files, func(path string) bool { return !isFile(path) })
}
