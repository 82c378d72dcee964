package hostfiles

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// Export creates a directory with the files that were read and the links that lead to them, as a
// debugger expects of a system root.
func (r Record) Export(dir string) error {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, path := range slices.Sorted(maps.Keys(r)) {
		switch f := r[path]; {
		case f.Mode.IsDir():
			err = root.MkdirAll("."+path, 0o755)
		case f.Mode.Type() == fs.ModeSymlink:
			target := f.Target
			if filepath.IsAbs(target) { // it must stay in the directory
				target, _ = filepath.Rel(filepath.Dir(path), target)
			}
			err = root.Symlink(target, "."+path)
		case f.Read && f.From != "":
			err = exportFile(root, "."+path, f.From)
		}
		if err != nil && !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return nil
}

func exportFile(root *os.Root, name, from string) error {
	out, err := root.Create(name)
	if err != nil {
		return err
	}
	_, err = hashFile(from, out)
	return errors.Join(err, out.Close())
}
