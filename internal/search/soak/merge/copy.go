package merge

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/terminal"
)

// copyRuns copies run directories into the results directory, and maps the old paths to the new
// ones. It skips empty paths, and notes directories that are missing.
func (m *merger) copyRuns(ctx context.Context, dirs []string) (map[string]string, error) {
	copied, latest, shown := make(map[string]string), "", time.Now()
	var gone []string
	for i, from := range dirs {
		to := filepath.Join(m.dir, filepath.Base(from))
		switch {
		case ctx.Err() != nil:
			return nil, errors.New("interrupted; run the same command to resume the merge")
		case from == "":
			continue
		case exists(to, history.TestFile): // from an earlier merge
		case !exists(from, history.TestFile):
			gone = append(gone, from)
			continue
		default:
			if err := copyRun(from, to); err != nil {
				return nil, fmt.Errorf("copy %s: %w", from, err)
			}
		}
		copied[from], latest = to, max(latest, to)
		if time.Since(shown) >= terminal.PlainEvery {
			shown = time.Now()
			fmt.Fprintf(m.Progress, "%d of %d runs merged\n", i+1, len(dirs))
		}
	}
	if len(gone) > 0 {
		m.account.Notes = append(m.account.Notes, "counted, but the run directory is missing: "+list(gone, ", "))
	}
	if latest == "" {
		return copied, nil
	}
	return copied, history.PointLatest(m.Store, latest)
}

// copyRun copies a run directory atomically. It uses hard links where possible.
func copyRun(from, to string) error {
	hidden := filepath.Join(filepath.Dir(to), "."+filepath.Base(to))
	if err := os.RemoveAll(hidden); err != nil {
		return err
	}
	err := fs.WalkDir(os.DirFS(from), ".", func(name string, d fs.DirEntry, err error) error {
		src, dst := filepath.Join(from, name), filepath.Join(hidden, name)
		switch {
		case err != nil:
			return err
		case d.IsDir():
			return os.Mkdir(dst, 0o755)
		case !d.Type().IsRegular() || os.Link(src, dst) == nil:
			return nil
		}
		return copyFile(src, dst)
	})
	if err != nil {
		return errors.Join(err, os.RemoveAll(hidden))
	}
	return os.Rename(hidden, to)
}

func copyFile(from, to string) error {
	src, err := os.Open(from)
	if err != nil {
		return err
	}
	defer src.Close()
	info, err := src.Stat()
	if err != nil {
		return err
	}
	dst, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm())
	if err != nil {
		return err
	}
	_, err = io.Copy(dst, src)
	return errors.Join(err, dst.Close())
}
