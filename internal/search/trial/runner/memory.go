package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"reflect"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/secret"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
)

// InMemory runs and checks the test of a command without writing a file. It needs Snapshots. Of the
// files that the run has read, its Depends has only the paths, and only those that are new to them.
// An interrupted run has an outcome too, as far as it has come.
func (r Runner) InMemory(ctx context.Context, s runspec.Spec, listDisks bool) (judge.Outcome, error) {
	j := execJob(s, "")
	j.InMemory, j.ListsDisks = true, listDisks
	out, err := r.runJob(ctx, j, r.OnSimulated)
	hidden := r.Read.add(s, out.Files)
	records := out.Records
	if records == nil {
		return judge.Outcome{}, cmp.Or(hidden.Error(err), errors.New("the run has left no records"))
	}
	run := &history.Run{Test: s.Test, Plan: s.Plan(), Phases: records.Phases, Files: records.Files}
	run.Simulation = history.Simulation{Work: history.Duration(out.Work - out.SharedWork), Depends: make(map[string]string)}
	for path := range out.Files {
		run.Simulation.Depends[path] = ""
	}
	err = errors.Join(err, redactRecords(hidden, records.Executions, &run.Executions), redactRecords(hidden, records.Evidence, &run.Evidence))
	hidden, outcomes := judge.BeforeMasking(run, hidden)
	for name, content := range run.Files {
		run.Files[name] = hidden.Content(history.CommandLog, content)
	}
	if outcomes != nil {
		run.Files[judge.OutcomesFile] = outcomes
	}
	made := judge.Outcome{Run: run, Report: judge.Run(ctx, run, s.Workload), Tests: judge.Tests(run), Listings: records.Listings}
	run.Files = nil
	return made, err
}

// redactRecords copies some records without their secrets.
func redactRecords[T any](hidden *secret.Redactor, from []T, to *[]T) error {
	line, err := json.Marshal(from)
	return cmp.Or(err, json.Unmarshal([]byte(hidden.Record(string(line))), to))
}

// ReadFiles holds the files that runs in memory have read, since those may have secrets. The zero
// value is ready to use.
type ReadFiles struct {
	files    native.Files
	exec     *history.Exec // for which redactor was made
	redactor *secret.Redactor
}

// add adds the files of a run, and returns the redactor for its records.
func (r *ReadFiles) add(s runspec.Spec, files native.Files) *secret.Redactor {
	if r.files == nil {
		r.files = make(native.Files)
	}
	known := len(r.files)
	e := *s.Test.Exec
	e.Surroundings = history.Surroundings{} // they have no secrets
	if maps.Copy(r.files, files); len(r.files) > known || !reflect.DeepEqual(r.exec, &e) {
		r.exec, r.redactor = &e, secretsOf(s, r.files).redactor()
	}
	return r.redactor
}
