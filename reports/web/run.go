package web

import (
	"errors"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"

	"rift/harness/history"
	"rift/reports"
	"rift/reports/store"
)

// sandbox is the content security policy for reports. A report may run its script, but in a
// separate origin, without access to this server.
const sandbox = "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
	"sandbox allow-scripts allow-modals allow-downloads"

// runPage shows everything about a run except its report.
type runPage struct {
	Run     store.Run
	Path    string // of its directory
	Again   []reports.Command
	Files   []entry
	Report  bool
	Thinned bool      // its history, logs and report were removed to save space
	Live    *livePage // nil unless the run is running
}

// entry is a file of a run.
type entry struct {
	Name string
	Size int64
}

// commands returns the command lines that replay or recheck a run. They use an absolute path, since
// the reader's shell may be in any directory.
func (s *Server) commands(run store.Run) []reports.Command {
	path := s.Store.Path(run.Dir)
	folder, err := filepath.Abs(path)
	if info, gone := os.Stat(filepath.Join(path, history.HistoryFile)); err != nil || gone != nil || !info.Mode().IsRegular() || run.State == store.Running {
		folder = ""
	}
	return reports.Commands(history.LoadRecords(path), run.Verdict, folder)
}

// withRun passes on the run that a request names. If there is none, it responds with an error page.
func (s *Server) withRun(next func(http.ResponseWriter, *http.Request, store.Run)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		run, err := s.Store.Run(r.PathValue("name") + "/" + r.PathValue("run"))
		if err != nil {
			s.problem(w, http.StatusNotFound, "Run not found. It may have been deleted.")
			return
		}
		next(w, r, run)
	}
}

func (s *Server) run(w http.ResponseWriter, _ *http.Request, run store.Run) {
	p := runPage{Run: run, Path: s.Store.Path(run.Dir), Files: files(s.Store.Path(run.Dir)), Again: s.commands(run)}
	for _, f := range p.Files {
		p.Report = p.Report || f.Name == history.ReportFile
		p.Thinned = p.Thinned || f.Name == history.ThinnedFile
	}
	f := frame{Title: status(run) + ": " + run.Name, Here: "runs", Going: s.going(), Page: &p}
	if run.State == store.Running {
		live := s.live.look(run)
		f.Here, f.Refresh, p.Live = "live", 2, &live
	}
	s.show(w, "run.tmpl", f)
}

// report redirects to a run's report, or to its page if it has none.
func (s *Server) report(w http.ResponseWriter, r *http.Request, run store.Run) {
	to := runPath(run.Dir)
	if info, err := os.Stat(filepath.Join(s.Store.Path(run.Dir), history.ReportFile)); err == nil && info.Mode().IsRegular() {
		to += "/files/" + history.ReportFile
	}
	http.Redirect(w, r, to, http.StatusSeeOther)
}

// files lists a run's files, with those of its nodes.
func files(dir string) (list []entry) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return nil // the file may have been removed meanwhile
		case e.IsDir() && strings.Count(name, "/") > 0:
			return fs.SkipDir
		case e.Type().IsRegular():
			if info, err := e.Info(); err == nil {
				list = append(list, entry{name, info.Size()})
			}
		}
		return nil
	})
	return list
}

// file serves one file of a run. It does not follow links out of the run's directory.
func (s *Server) file(w http.ResponseWriter, r *http.Request, run store.Run) {
	name := r.PathValue("file")
	f, info, err := openIn(s.Store.Path(run.Dir), name)
	if err != nil {
		s.problem(w, http.StatusNotFound, "File not found.")
		return
	}
	defer f.Close()
	h := w.Header()
	h.Set("Content-Security-Policy", "default-src 'none'; sandbox")
	h.Set("Content-Type", "text/plain; charset=utf-8")
	if path.Ext(name) == ".html" {
		h.Set("Content-Security-Policy", sandbox)
		h.Set("Content-Type", "text/html; charset=utf-8")
	}
	http.ServeContent(w, r, "", info.ModTime(), f)
}

func openIn(dir, name string) (io.ReadSeekCloser, fs.FileInfo, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, nil, err
	}
	defer root.Close()
	// opening a pipe would block
	if info, err := root.Stat(name); err != nil || !info.Mode().IsRegular() {
		return nil, nil, errors.Join(fs.ErrNotExist, err)
	}
	f, err := root.Open(name)
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return f, info, nil
}
