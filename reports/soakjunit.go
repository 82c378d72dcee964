package reports

import (
	"fmt"
	"io"
	"strings"
	"time"
)

// writeSoakJUnit writes a test case for each run that has ended.
func writeSoakJUnit(w io.Writer, s *Soak) error {
	suite := junitSuite{Name: "rift." + s.Name, Time: junitTime(time.Duration(s.Worked)), Properties: []junitProperty{{"verdict", s.Verdict.String()}, {"reason", s.Reason}}}
	for _, f := range s.facts() {
		suite.Properties = append(suite.Properties, junitProperty{strings.ToLower(f.Name), f.Value})
	}
	for _, r := range s.Runs {
		if !r.Ended() {
			continue
		}
		c := junitCase{Name: fmt.Sprintf("run %d: %s, seed %d", r.Number, r.Workload, r.Seed), Class: suite.Name + "." + r.Workload, Time: junitTime(time.Duration(r.Took))}
		said := fmt.Sprintf("\n%s\n%s\n", visible(r.Reason), strings.Join(s.commandLines(r), "\n"))
		switch r.Outcome {
		case OutcomeValid:
			c.Out = r.Reason
		case OutcomeInvalid:
			suite.Failures++
			c.Failure = &junitProblem{r.Alike, string(r.Outcome), said}
		case OutcomeInterrupted:
			suite.Skipped++
			c.Skipped = &junitProblem{r.Reason, string(r.Outcome), ""}
		default:
			suite.Errors++
			c.Error = &junitProblem{r.Reason, string(r.Outcome), said}
		}
		suite.Cases = append(suite.Cases, c)
	}
	if s.lacksParts() {
		suite.Errors++
		problem := &junitProblem{s.Merged.String(), string(OutcomeUnknown), visible(strings.Join(s.Merged.Notes, "; "))}
		suite.Cases = append(suite.Cases, junitCase{Name: "all parts", Class: suite.Name, Time: junitTime(0), Error: problem})
	}
	suite.Tests = len(suite.Cases)
	return encodeJUnit(w, suite)
}
