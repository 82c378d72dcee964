package finding

import (
	"regexp"
	"slices"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/logline"
	"rift/internal/prose"
)

// Misbehaviour returns what the store did wrong in a run without a verdict: unreadable data, an
// exit or a lasting outage that its system file does not allow. It returns none for a run that has
// merely tested too little.
func Misbehaviour(run *history.Run, report checker.Report) (all []Failure) {
	if report.Verdict != checker.Unknown || run.Test.Exec != nil {
		return nil
	}
	var seen []sighting
	advice := make(map[string]string) // by checker
	for _, r := range report.Results {
		advice[r.Checker] = r.Advice
		for _, a := range r.Anomalies {
			if r.Verdict == checker.Unknown && len(r.Breaks(a)) > 0 {
				seen = append(seen, sighting{Symptom: symptomOf(r, a), anomaly: a})
			}
		}
	}
	for _, s := range seen {
		known := slices.ContainsFunc(all, func(f Failure) bool { return f.Symptom == s.Symptom })
		follows := slices.ContainsFunc(seen, func(cause sighting) bool { return cause.explains(s) })
		if s.anomaly.Excuse != "" || known || follows || len(all) == maxFailures {
			continue
		}
		f := Failure{Symptom: s.Symptom, Violates: violations(run, report, []sighting{s}), Story: []string{s.anomaly.Summary, advice[s.Checker]}}
		if s.Anomaly == unreadable && f.Violates[0].Faults.Has(faultclass.Damage) { // it is right to refuse that
			continue
		}
		if line := decisiveLine(run, s.anomaly); line != "" && s.Detail == "" {
			f.Output = []string{line}
		}
		all = append(all, f)
	}
	return all
}

// explains reports whether another sighting of the same run is only a consequence of this one.
func (s sighting) explains(other sighting) bool {
	switch other.Anomaly {
	case unreadable:
		return s.is(verdict.Outage) && s.Anomaly != slowRecovery
	case plainExit:
		return s.anomaly.Exited || s.anomaly.Node == other.anomaly.Node && s.Detail != "" && s.anomaly.Excuse == ""
	}
	return false
}

// alarming matches the log lines that may say why a store misbehaves, the most telling first.
var alarming = []*regexp.Regexp{
	regexp.MustCompile(`(?i)panic|fatal|corrupt|checksum|assert`), regexp.MustCompile(`(?i)error|exception|fail|cannot|refus|invalid|unable`), regexp.MustCompile(`\S`),
}

// decisiveLine returns the line of the nodes' logs that best explains an anomaly, or "".
func decisiveLine(run *history.Run, a checker.Anomaly) string {
	const recent, width = 200, 300
	var lines []string
	if a.Kind == plainExit { // its log continues after the restart
		lines = slices.Clone(a.Steps)
	} else {
		for _, log := range logline.Read(run) {
			if a.Node == "" || a.Node == log.Node {
				lines = append(lines, lists.Map(log.Lines[max(0, len(log.Lines)-recent):], func(l logline.Line) string { return log.Node + ": " + l.Text })...)
			}
		}
	}
	if slices.Reverse(lines); len(lines) == 0 {
		return ""
	}
	return prose.Clip(slices.MinFunc(lines, func(a, b string) int { return Line{Text: a}.calm() - Line{Text: b}.calm() }), width)
}
