package resultcmd

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/atomicfile"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/usage"
	"rift/reports"
)

// manyFaults is the number of faults from which a run is worth shrinking before it is reported.
const manyFaults = 5

// attach writes the archive for a run's issue, next to the file out or else into the current
// directory, and prints what would improve the issue.
func (a app) attach(run *history.Run, report checker.Report, out string) error {
	if report.Verdict != checker.Invalid || run.Test.System == "" {
		return usage.Errorf("--format issue needs an invalid run of `rift run` or `rift sim`, and %s is not one; try --format markdown", run.Dir)
	}
	file, root := reports.IssueArchive(run)
	file = filepath.Join(filepath.Dir(out), file)
	f, err := atomicfile.Create(file)
	if err != nil {
		return usage.Errorf("write the issue's archive: %w; choose another directory with --out", err)
	}
	if err := f.Close(archive(f, run.Dir, root)); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	fmt.Fprintf(a.Err, "rift: attach %s to the issue\n", file)
	if run.Replays == nil && (run.Test.Cluster != history.Simulated || len(run.Plan.Faults) >= manyFaults) {
		fmt.Fprintf(a.Err, "rift: note: for fewer steps and a replay rate, report the result of `%s`\n", shell.Rift(run.Test.OnHosts("shrink", run.Dir)...))
	}
	return nil
}

// archive writes a run directory as a compressed tar file, below root. It leaves out earlier
// archives, and the core files that stored runs have in directories named stopped-TIME.
func archive(w io.Writer, dir, root string) error {
	zipped := gzip.NewWriter(w)
	out, files := tar.NewWriter(zipped), os.DirFS(dir)
	err := fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && strings.HasPrefix(name, "stopped-"):
			return fs.SkipDir
		case !e.Type().IsRegular() || name == history.PinFile || name == e.Name() && strings.Contains(name, root+".tar.gz"):
			return nil
		}
		return addFile(out, files, name, path.Join(root, name))
	})
	return errors.Join(err, out.Close(), zipped.Close())
}

// addFile adds a file to an archive under another name, and without its owner.
func addFile(out *tar.Writer, files fs.FS, name, as string) error {
	f, err := files.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if err := out.WriteHeader(&tar.Header{Name: as, Mode: int64(info.Mode().Perm()), Size: info.Size(), ModTime: info.ModTime()}); err != nil {
		return err
	}
	_, err = io.Copy(out, f)
	return err
}
