package host

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/internal/base/container/containerspec"
)

// Now returns the launch to use for the node's current data, and whether that is First. data is the
// host path of its data directory, and wiped reports whether a fault has wiped it.
func (l Launch) Now(n Node, data string, wiped bool) (now Launch, first bool) {
	return l.For(l.First != nil && l.Empty(n.Data, data), wiped)
}

// For is like Now for a caller that knows whether the data directory is empty.
func (l Launch) For(empty, wiped bool) (now Launch, first bool) {
	if l.First == nil || wiped && !l.FirstAgain || !empty {
		return l, false
	}
	return *l.First, true
}

// Readdressed returns the launch with fixed addresses replaced by those of the run.
func (l Launch) Readdressed() Launch {
	m := l.Addresses
	l.Args, l.Env, l.Container.ExtraHosts = m.ReplaceAll(l.Args), m.ReplaceAll(l.Env), m.ReplaceAll(l.Container.ExtraHosts)
	l.Texts = maps.Clone(l.Texts)
	for path, text := range l.Texts {
		if containerspec.Content(text).IsText() { // and not a backup
			l.Texts[path] = m.Replace(text)
		}
	}
	l.Container.Mounts = slices.Clone(l.Container.Mounts)
	for i := range l.Container.Mounts {
		files := slices.Clone(l.Container.Mounts[i].Files)
		for j, f := range files {
			if len(m) > 0 && f.Content.IsText() {
				files[j].Content = containerspec.Content(m.Replace(string(f.Content)))
			}
		}
		l.Container.Mounts[i].Files = files
	}
	return l
}

// Empty reports whether a node's directory holds no files other than l.Texts. data is the
// directory's host path.
func (l Launch) Empty(dir, data string) bool {
	return nil == filepath.WalkDir(data, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		below, err := filepath.Rel(data, path)
		if err != nil {
			return err
		}
		if _, own := l.Texts[filepath.Join(dir, below)]; !own {
			return fs.ErrExist
		}
		return nil
	})
}

// Below returns path relative to folder, if it is inside folder.
func Below(folder, path string) (rel string, ok bool) {
	rel, err := filepath.Rel(folder, filepath.Clean(path))
	return rel, err == nil && filepath.IsLocal(rel) && rel != "."
}

// Owner is the owner of a file.
type Owner struct{ UID, GID int }

// Own changes a file's owner to o. For root it does nothing, since new files belong to root
// already.
func (o Owner) Own(path string) error {
	if o == (Owner{}) {
		return nil
	}
	return os.Lchown(path, o.UID, o.GID)
}

// WriteText writes a text file below folder, creating parent directories as needed. It fails if a
// link, which a node may have left there, leads out of folder.
func (o Owner) WriteText(folder, below, text string) error {
	root, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer root.Close()
	own := func(path string) error {
		if o == (Owner{}) {
			return nil
		}
		return root.Lchown(path, o.UID, o.GID)
	}
	var dir string
	for part := range strings.SplitSeq(filepath.Dir(below), string(filepath.Separator)) {
		dir = filepath.Join(dir, part)
		if err = root.Mkdir(dir, 0o755); err == nil {
			err = own(dir)
		}
		if err != nil && !os.IsExist(err) {
			return err
		}
	}
	if err := root.WriteFile(below, []byte(text), TextMode(text)); err != nil {
		return err
	}
	return own(below)
}

// TextMode returns the mode for a text file. Scripts are executable.
func TextMode(text string) os.FileMode {
	if strings.HasPrefix(text, "#!") {
		return 0o755
	}
	return 0o644
}

// Output appends the last lines of a failed command's output to its error.
func Output(err error, printed []byte) error {
	const maxLines = 5
	lines := strings.Split(strings.TrimSpace(string(printed)), "\n")
	if last := strings.Join(lines[max(0, len(lines)-maxLines):], "\n"); last != "" {
		return fmt.Errorf("%w: %s", err, last)
	}
	return err
}
