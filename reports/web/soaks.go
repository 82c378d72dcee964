package web

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/internal/base/cli/shell"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/reports"
	"rift/reports/store"
)

// soakSummary is the page that rift soak writes into a soak's directory.
const soakSummary = "soak.html"

// soaksPage lists soaks.
type soaksPage struct {
	Soaks []soakEntry
	First string // command line for a first one
}

// soakEntry is a soak in the list, with the runs of it that are in the store.
type soakEntry struct {
	*reports.Soak
	Found   []count
	Address string // of the list of its runs
}

// readSoaks returns the soaks of the store without their runs, the newest first. It leaves out the
// copy of a record that a CI job has cached.
func (s *Server) readSoaks() (all []*reports.Soak) {
	paths, _ := filepath.Glob(filepath.Join(s.Store.Dir, "*", reports.SoakFile))
	for _, path := range paths {
		soak, err := reports.ReadSoak(filepath.Dir(path))
		if err != nil {
			s.Log.Warn("skipping an unreadable soak", "error", err)
			continue
		}
		name := filepath.Base(filepath.Dir(path)) // it may have been moved
		hasOriginal := name != soak.Name && slices.Contains(paths, filepath.Join(s.Store.Dir, soak.Name, reports.SoakFile))
		if _, err := os.Stat(filepath.Join(filepath.Dir(path), soakSummary)); err == nil || !hasOriginal {
			soak.Name, soak.Runs, all = name, nil, append(all, soak)
		}
	}
	slices.SortFunc(all, func(a, b *reports.Soak) int { return b.Started.Compare(a.Started) })
	return all
}

// soaks lists the soaks of the store.
func (s *Server) soaks(w http.ResponseWriter, _ *http.Request, runs []store.Run) {
	all := lists.Map(s.readSoaks(), func(soak *reports.Soak) soakEntry {
		q := query{Name: soak.Name, Sort: newest}
		return soakEntry{soak, q.counts(runs), q.List()}
	})
	s.show(w, "soaks.tmpl", frame{Title: "Soaks", Here: "soaks", Going: going(runs), Page: soaksPage{all, s.makeRun("soak", "--time", "8h")}})
}

// soakFile serves a soak's summary. The summary's links to files of runs are relative to its
// directory, so soakFile redirects them. It also adds links back to the server's pages.
func (s *Server) soakFile(w http.ResponseWriter, r *http.Request) {
	name, file := r.PathValue("name"), r.PathValue("file")
	if run, rest, ok := strings.Cut(file, "/"); ok {
		http.Redirect(w, r, runPath(name+"/"+run)+"/files/"+rest, http.StatusSeeOther)
		return
	}
	if file != soakSummary {
		s.problem(w, http.StatusNotFound, "The soak has no such page.")
		return
	}
	s.serveSoak(w, name)
}

// Where a summary names the program, and what these pages have there.
const (
	brand     = `<span class="brand">Rift</span>`
	brandLink = `<a class="brand" href="/">Rift</a> <a href="/soaks">← all soaks</a>`
)

// serveSoak writes the summary of the soak in a directory of the store.
func (s *Server) serveSoak(w http.ResponseWriter, name string) {
	f, _, err := openIn(s.Store.Dir, name+"/"+soakSummary)
	if err != nil {
		s.problem(w, http.StatusNotFound, "The soak has no summary yet.")
		return
	}
	defer f.Close()
	page, err := io.ReadAll(f)
	if err != nil {
		s.problem(w, http.StatusInternalServerError, "Cannot read the summary: "+err.Error())
		return
	}
	writeSummary(w, string(page), filepath.Join(s.Store.Dir, name))
}

// compareSoaks shows the soaks in the parameters old and new in one table.
func (s *Server) compareSoaks(w http.ResponseWriter, r *http.Request) {
	var soaks []*reports.Soak
	for _, name := range []string{r.FormValue("old"), r.FormValue("new")} {
		f, _, err := openIn(s.Store.Dir, name+"/"+reports.SoakFile)
		if err != nil {
			s.problem(w, http.StatusNotFound, "Soak not found. Go back and select two soaks to compare.")
			return
		}
		f.Close()
		soak, err := reports.ReadSoak(filepath.Join(s.Store.Dir, name))
		if err != nil {
			s.problem(w, http.StatusInternalServerError, "Cannot read the soak: "+err.Error())
			return
		}
		soak.Name, soaks = name, append(soaks, soak)
	}
	var page strings.Builder
	if err := reports.WriteSoakComparison(&page, reports.HTML.Name, soaks[0], soaks[1]); err != nil {
		s.problem(w, http.StatusBadRequest, prose.Capitalize(err.Error())+".")
		return
	}
	writeSummary(w, page.String(), s.Store.Dir)
}

// writeSummary responds with a page about the soak in dir.
func writeSummary(w http.ResponseWriter, page, dir string) {
	w.Header().Set("Content-Security-Policy", sandbox)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = io.WriteString(w, servedSummary(page, dir)) // the client may have gone away
}

// where matches the remark on where a summary's command works.
var where = regexp.MustCompile(`<span class="where">[^<]*</span>`)

// oldWhere is that remark in summaries from earlier versions of Rift. It must not change.
const oldWhere = ", in the soak’s folder:"

// servedSummary adapts the summary of the soak in dir to these pages: it links back to them, and
// its commands work in the directory in which this program was started.
func servedSummary(page, dir string) string {
	pairs := []string{brand, brandLink, oldWhere, ":"}
	for _, tag := range []string{"</span><code>", "<pre>"} { // earlier versions have the second
		prefix := func(command string) string { return tag + strings.TrimSuffix(string(reports.Line(command)), "</span>") }
		pairs = append(pairs, prefix("rift replay "), prefix(shell.Rift("replay", dir+"/")), prefix("rift "), prefix(shell.Program()+" "))
	}
	return strings.NewReplacer(pairs...).Replace(where.ReplaceAllString(page, ""))
}
