package soak

import (
	"path/filepath"
	"regexp"
	"strings"

	"rift/internal/base/cli/usage"
	"rift/internal/base/textfile"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
)

// knownCause matches a cause as [finding.Causes] writes it.
var knownCause = regexp.MustCompile(`^\w[^\s(),"]*( \([^()]+\))?(, ".*")?$`)

// anyID matches an ID within a line, and nearID a mistyped one, which is no checker's name.
var (
	anyID  = regexp.MustCompile(`\bbug-[0-9a-f]{6}\b`)
	nearID = regexp.MustCompile(`(?i)^(bug($|[^a-z]|[0-9a-f]{5})|([a-z]{1,4}-)?[0-9a-f]{5,8}$)`)
)

// status matches what a summary prints before the name of a finding.
var status = regexp.MustCompile(`^\[[^\]]*\] *`)

// ReadKnown reads a file that lists known findings as a soak's summary names them, one per line. It
// returns their IDs and symptoms.
func ReadKnown(path string) (causes []string, err error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return nil, usage.Errorf("--known: %w", err)
	}
	for i, line := range strings.Split(string(text), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		line = status.ReplaceAllString(line, "")
		if id := finding.IDPattern.FindString(line); id != "" { // the rest of the line is its title
			if other := anyID.FindString(line[len(id):]); other != "" {
				return nil, usage.Errorf("--known: %s:%d: invalid line with %s and %s: must have only one ID", path, i+1, id, other)
			}
			causes = append(causes, id)
			continue
		}
		for cause := range strings.SplitSeq(line, ledger.CauseSeparator) {
			if !knownCause.MatchString(cause) || nearID.MatchString(cause) {
				return nil, usage.Errorf("--known: %s:%d: invalid failure %.80q: must be the ID of a finding, such as bug-3fa9c1, or a symptom, such as: set (lost-on-node)", path, i+1, cause)
			}
			causes = append(causes, cause)
		}
	}
	return causes, nil
}

// Previous returns the record of the newest soak of a system in a results directory, or nil. It
// skips those of changes, which may never be merged.
func Previous(results, system string) (newest *ledger.Soak) {
	var dir string
	paths, _ := filepath.Glob(filepath.Join(escapeGlob(results), "*", ledger.File)) // the pattern is valid
	for _, path := range paths {
		r, err := ledger.Read(filepath.Dir(path))
		if err == nil && !r.IsSearch() && !r.IsGate() && ledger.Base(r) == "" && filepath.Clean(r.System) == filepath.Clean(system) && (newest == nil || r.Started.After(newest.Started)) {
			newest, dir = r, filepath.Dir(path)
		}
	}
	if newest != nil { // an earlier release or a merge may have left some out
		addReproducers(dir, newest)
	}
	return newest
}
