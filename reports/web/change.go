package web

import (
	"errors"
	"net/http"
	"strings"

	"rift/reports/store"
)

// deletePage asks the user to confirm that runs should be deleted.
type deletePage struct {
	Runs []store.Run // that will be deleted
	Kept []store.Run // that cannot be, because they are pinned or running
}

// withSelected passes on the runs that the user selected in a form. If there are none, it responds
// with an error page.
func (s *Server) withSelected(next runsHandler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := r.ParseForm(); err != nil {
			s.problem(w, http.StatusBadRequest, "Cannot read the form: "+err.Error())
			return
		}
		var runs []store.Run
		for _, dir := range r.Form["run"] {
			run, err := s.Store.Run(dir)
			if err != nil {
				s.problem(w, http.StatusNotFound, "Run "+dir+" was not found. It may have been deleted.")
				return
			}
			runs = append(runs, run)
		}
		if len(runs) == 0 {
			s.problem(w, http.StatusBadRequest, "No runs are selected. Go back and select at least one.")
			return
		}
		next(w, r, runs)
	}
}

func (s *Server) pin(keep bool) runsHandler {
	return func(w http.ResponseWriter, r *http.Request, runs []store.Run) {
		for _, run := range runs {
			if err := s.Store.Pin(run.Dir, keep); err != nil {
				s.problem(w, http.StatusInternalServerError, "Cannot pin or unpin the run: "+err.Error())
				return
			}
		}
		back(w, r)
	}
}

func (s *Server) askDelete(w http.ResponseWriter, _ *http.Request, runs []store.Run) {
	var p deletePage
	for _, run := range runs {
		if run.Pinned || run.State == store.Running {
			p.Kept = append(p.Kept, run)
		} else {
			p.Runs = append(p.Runs, run)
		}
	}
	s.show(w, "delete.tmpl", frame{Title: "Delete runs", Here: "runs", Going: s.going(), Page: p})
}

func (s *Server) delete(w http.ResponseWriter, r *http.Request, runs []store.Run) {
	for _, run := range runs {
		switch err := s.Store.Delete(run.Dir); {
		case errors.Is(err, store.ErrKept):
			s.problem(w, http.StatusConflict, run.Dir+" was not deleted, because it is pinned or still running.")
			return
		case err != nil:
			s.problem(w, http.StatusInternalServerError, "Cannot delete the run: "+err.Error())
			return
		}
	}
	http.Redirect(w, r, "/", http.StatusSeeOther)
}

// back redirects to the page that has the form, or to the index. It never redirects to another
// server.
func back(w http.ResponseWriter, r *http.Request) {
	to := r.FormValue("back")
	if !strings.HasPrefix(to, "/") || strings.HasPrefix(to, "//") || strings.ContainsAny(to, "\\\r\n\t") {
		to = "/"
	}
	http.Redirect(w, r, to, http.StatusSeeOther)
}
