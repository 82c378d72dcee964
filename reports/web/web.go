// Package web serves the runs in a results directory as web pages, including a live view of runs in
// progress. It also controls access to the pages.
//
// Templates write every page from the store's files, and forms make every change, so all pages work
// without scripts. The only script makes them more convenient: it sends filters at once, copies
// commands, and updates the live view. Names and values in a store are untrusted. Templates escape
// them, and a content security policy restricts the pages. Reports have scripts of their own, so
// they are shown in a separate origin.
package web

import (
	"bytes"
	"context"
	"embed"
	"html/template"
	"io/fs"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/reports"
	"rift/reports/store"
)

// Server serves the pages for one results directory.
type Server struct {
	Store *store.Store
	// Token must be part of each request: first as ?token=, later as a cookie. If it is empty, only
	// requests to localhost are accepted.
	Token string
	// Early returns a function that checks an incomplete history. The function finds only
	// violations that later events cannot undo. Early may be nil. It may return nil if no checker
	// of the workload can do that.
	Early func(t history.Test) func(ctx context.Context, h history.History) checker.Result
	Log   *slog.Logger

	live watches
}

//go:embed assets
var assets embed.FS

var pages = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"seconds": reports.Seconds,
		"rough":   rough,
		"grouped": reports.Grouped,
		"counted": reports.Counted,
		"when":    when,
		"path":    runPath,
		"report":  reportPath,
		"rate":    rate,
		"night":   nightText,
		"size":    size,
		"join":    strings.Join,
		"lead":    reports.Lead,
		"line":    reports.Line,
		"rest":    reports.Rest,
		"advice":  shell.Advice,
	}).ParseFS(assets, "assets/*.tmpl"))
})

// Handler returns the handler for all pages. Live views end when the context is cancelled.
func (s *Server) Handler(ctx context.Context) http.Handler {
	s.live.start(ctx, s)
	m := http.NewServeMux()
	m.HandleFunc("GET /{$}", s.withRuns(s.index))
	m.HandleFunc("GET /live", s.withRuns(s.goingOn))
	m.HandleFunc("GET /trends", s.withRuns(s.trends))
	m.HandleFunc("GET /compare", s.withSelected(s.compare))
	m.HandleFunc("GET /soaks", s.withRuns(s.soaks))
	m.HandleFunc("GET /compare-soaks", s.compareSoaks)
	m.HandleFunc("GET /soaks/{name}/{file...}", s.soakFile)
	m.HandleFunc("GET /runs/{name}/{run}", s.withRun(s.run))
	m.HandleFunc("GET /runs/{name}/{run}/events", s.withRun(s.events))
	m.HandleFunc("GET /runs/{name}/{run}/report", s.withRun(s.report))
	m.HandleFunc("GET /runs/{name}/{run}/files/{file...}", s.withRun(s.file))
	m.HandleFunc("GET /delete", s.withSelected(s.askDelete))
	m.HandleFunc("POST /delete", s.withSelected(s.delete))
	m.HandleFunc("POST /pin", s.withSelected(s.pin(true)))
	m.HandleFunc("POST /unpin", s.withSelected(s.pin(false)))
	m.HandleFunc("GET /assets/{file}", s.asset)
	m.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		s.problem(w, http.StatusNotFound, "Page not found.")
	})
	return s.guard(http.NewCrossOriginProtection().Handler(m))
}

// Wait waits for the server's goroutines, after the handler's context was cancelled.
func (s *Server) Wait() { s.live.checking.Wait() }

// frame is the data that all pages have.
type frame struct {
	Title   string
	Here    string // the entry of the menu
	Going   int    // number of runs in progress
	Refresh int    // seconds after which a browser without scripts reloads the page; 0: never
	Page    any
}

// show writes a page with a template.
func (s *Server) show(w http.ResponseWriter, name string, f frame) {
	s.showAs(w, http.StatusOK, name, f)
}

func (s *Server) showAs(w http.ResponseWriter, status int, name string, f frame) {
	var b bytes.Buffer
	if err := pages().ExecuteTemplate(&b, name, f); err != nil {
		s.Log.Error("write page", "page", name, "error", err)
		http.Error(w, "Cannot render the page.", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write(bytes.TrimSpace(b.Bytes())) // the client may have gone away
}

// problem writes a page that says what is wrong.
func (s *Server) problem(w http.ResponseWriter, status int, sentence string) {
	s.showAs(w, status, "problem.tmpl", frame{Title: http.StatusText(status), Page: shell.Advice(sentence)})
}

// makeRun returns a command line for a run, or a soak, in this store.
func (s *Server) makeRun(args ...string) string {
	if s.Store.Dir != "store" {
		args = append(args, "--store", s.Store.Dir)
	}
	return shell.Rift(args...)
}

// A runsHandler handles a request about some runs.
type runsHandler func(http.ResponseWriter, *http.Request, []store.Run)

// withRuns passes on the runs in the store. If it fails, it responds with an error page.
func (s *Server) withRuns(next runsHandler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		runs, err := s.Store.Runs()
		if err != nil {
			s.Log.Error("list runs", "error", err)
			s.problem(w, http.StatusInternalServerError, "Cannot read the results directory: "+err.Error())
			return
		}
		next(w, r, runs)
	}
}

// asset serves the script and the style sheet, which begins with that of reports.
func (s *Server) asset(w http.ResponseWriter, r *http.Request) {
	var content []byte
	switch name := r.PathValue("file"); name {
	case "web.css":
		shared, _ := reports.Style() // cannot fail: the file is embedded
		own, _ := fs.ReadFile(assets, "assets/web.css")
		content = append(shared, own...)
	case "web.js":
		content, _ = fs.ReadFile(assets, "assets/web.js")
	default:
		s.problem(w, http.StatusNotFound, "File not found.")
		return
	}
	http.ServeContent(w, r, r.PathValue("file"), time.Time{}, bytes.NewReader(content))
}

// runPath returns the address of a run's page.
func runPath(dir string) string {
	name, run, _ := strings.Cut(dir, "/")
	return "/runs/" + url.PathEscape(name) + "/" + url.PathEscape(run)
}

// reportPath returns an address that redirects to a run's report, or to its page if it has none.
func reportPath(dir string) string { return runPath(dir) + "/report" }
