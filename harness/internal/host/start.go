package host

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Now returns how a node is started with the data that it has now, and whether that is First. data
// is its data directory here, and wiped whether it has lost what was in there.
func (l Launch) Now(n Node, data string, wiped bool) (now Launch, first bool) {
	return l.For(l.First != nil && l.empty(n, data), wiped)
}

// For is like Now for a caller that knows whether the node has no data.
func (l Launch) For(empty, wiped bool) (now Launch, first bool) {
	if l.First == nil || wiped && !l.FirstAgain || !empty {
		return l, false
	}
	return *l.First, true
}

// empty reports whether a data directory has no file but texts of the launch.
func (l Launch) empty(n Node, data string) bool {
	return nil == filepath.WalkDir(data, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		below, err := filepath.Rel(data, path)
		if err != nil {
			return err
		}
		if _, own := l.Texts[filepath.Join(n.Data, below)]; !own {
			return fs.ErrExist
		}
		return nil
	})
}

// Below returns the path of a file relative to a folder, if the file is below it.
func Below(folder, path string) (rel string, ok bool) {
	rel, err := filepath.Rel(folder, filepath.Clean(path))
	return rel, err == nil && filepath.IsLocal(rel) && rel != "."
}

// WriteTexts writes those text files of a launch that belong into the node's data directory, which
// is data here. They belong to its owner.
func (l Launch) WriteTexts(n Node, data string, owner Owner) error {
	for path, text := range l.Texts {
		if below, ok := Below(n.Data, path); ok {
			if err := owner.WriteText(data, below, text); err != nil {
				return fmt.Errorf("write %s for %s: %w", path, n.Name, err)
			}
		}
	}
	return nil
}

// Owner is whom files belong to.
type Owner struct{ UID, GID int }

// Own gives a file to the owner. Files that this program makes belong to root already.
func (o Owner) Own(path string) error {
	if o == (Owner{}) {
		return nil
	}
	return os.Lchown(path, o.UID, o.GID)
}

// WriteText writes a text file below a directory, with the directories that it needs.
func (o Owner) WriteText(folder, below, text string) error {
	path := folder
	for part := range strings.SplitSeq(filepath.Dir(below), string(filepath.Separator)) {
		path = filepath.Join(path, part)
		if err := os.Mkdir(path, 0o755); err == nil {
			err = o.Own(path)
			if err != nil {
				return err
			}
		} else if !os.IsExist(err) {
			return err
		}
	}
	path = filepath.Join(folder, below)
	if err := os.WriteFile(path, []byte(text), TextMode(text)); err != nil {
		return err
	}
	return o.Own(path)
}

// TextMode returns the mode of a text file: scripts can be executed.
func TextMode(text string) os.FileMode {
	if strings.HasPrefix(text, "#!") {
		return 0o755
	}
	return 0o644
}

// Output returns the error of a command that failed, with the last lines of what it printed.
func Output(err error, printed []byte) error {
	const maxLines = 5
	lines := strings.Split(strings.TrimSpace(string(printed)), "\n")
	if last := strings.Join(lines[max(0, len(lines)-maxLines):], "\n"); last != "" {
		return fmt.Errorf("%w: %s", err, last)
	}
	return err
}
