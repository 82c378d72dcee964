package soak

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/checker"
	"rift/internal/base/textfile"
	"rift/internal/cli/usage"
	"rift/internal/history/behaviour"
	"rift/reports"
	"rift/reports/store"
)

// quoting lists the checkers whose violations are distinguished by what a node logged.
var quoting = []string{"node-logs", "recovery"}

// alike returns the causes of a run's failure, as one string. A cause is a checker with the kind of
// its first violation, and with the assertion that failed or the error that a node logged.
func alike(report checker.Report) string {
	var causes []string
	for _, r := range report.Results {
		if r.Verdict != checker.Invalid {
			continue
		}
		violation := store.Signature(store.Violations(checker.Report{Results: []checker.Result{r}}))
		details := checker.Broken(r)
		if slices.Contains(quoting, r.Checker) && len(r.Anomalies) > 0 {
			details = loggedError(r.Anomalies[0].Summary)
		}
		if len(details) == 0 {
			causes = append(causes, violation)
		}
		for _, detail := range details {
			causes = append(causes, fmt.Sprintf("%s, %q", violation, strings.ReplaceAll(detail, reports.CauseSeparator, "+")))
		}
	}
	slices.Sort(causes)
	return strings.Join(causes, reports.CauseSeparator)
}

// quoted matches the line of a node's log in the summary of a violation.
var quoted = regexp.MustCompile(`(?s)(?:'s log: |in a row with )(.*)`)

func loggedError(summary string) []string {
	if m := quoted.FindStringSubmatch(summary); m != nil {
		return []string{strings.TrimSuffix(behaviour.Template(m[1]), ".")}
	}
	return nil
}

// knownCause matches a cause as alike writes it.
var knownCause = regexp.MustCompile(`^[^\s(),"]+( \([^()]+\))?(, ".*")?$`)

// status matches what a summary prints before the causes of a failure.
var status = regexp.MustCompile(`^\[[^\]]*\] *`)

// ReadKnown reads a file that lists known failures as a soak's summary names them, one per line.
func ReadKnown(path string) (causes []string, err error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return nil, usage.Errorf("--known: %w", err)
	}
	for i, line := range strings.Split(string(text), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		for cause := range strings.SplitSeq(status.ReplaceAllString(line, ""), reports.CauseSeparator) {
			if !knownCause.MatchString(cause) {
				return nil, usage.Errorf("--known: %s:%d: invalid failure %.80q: must be as in a soak's summary, such as: set (lost-on-node)", path, i+1, cause)
			}
			causes = append(causes, cause)
		}
	}
	return causes, nil
}

// Previous returns the record of the newest soak of a system in a results directory, or nil.
func Previous(results, system string) (newest *reports.Soak) {
	paths, _ := filepath.Glob(filepath.Join(escapeGlob(results), "*", reports.SoakFile)) // the pattern is valid
	for _, path := range paths {
		r, err := reports.ReadSoak(filepath.Dir(path))
		if err == nil && !r.IsSearch() && filepath.Clean(r.System) == filepath.Clean(system) && (newest == nil || r.Started.After(newest.Started)) {
			newest = r
		}
	}
	return newest
}

// Has reports whether the soak that made a request has had a run with the violations in a report.
func (r Request) Has(report checker.Report) bool { return slices.Contains(r.Failures, alike(report)) }
