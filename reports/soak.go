package reports

import (
	"io"

	"rift/internal/search/ledger"
	"rift/reports/internal/soak"
)

// SoakFile is the name of a soak's record, in the directory that holds the soak's runs.
const SoakFile = ledger.File

// SoakVersion is the format version of [SoakFile].
const SoakVersion = ledger.Version

// A Soak is the content of soak.json: a series of runs generated from one seed, and their outcomes.
// Its fields mirror the file, which docs/schema/soak.schema.json describes.
//
// Name, Seed, System and Flags say how the soak was started, and State whether it has finished.
// Points has the crash points that its runs have seen and tried.
// Runs has a [SoakRun] for each run, except for the older ones of a long soak, which Omitted
// counts. After changing Runs, call the Sum method: it recomputes
// Counts, the groups in Failures and Unproven, the table of Guarantees, and the overall Verdict and
// Reason. The verdict is invalid if any run has broken a promise, and valid only if the runs have
// shown all that is Required.
type Soak = ledger.Soak

// CauseSeparator separates the causes of a failure in a [SoakRun]'s Alike.
const CauseSeparator = ledger.CauseSeparator

// A SoakRun is one run of a soak. It has the run's Number, Workload, Seed and Faults, the Command
// that reproduces it, and its Dir within the soak's directory. Once the run has finished, it also
// has an Outcome, a Reason and any Violations.
type SoakRun = ledger.Run

// A SoakGroup lists the Runs of a soak that ended the same way. What names the outcome, and Reason
// is the reason of one such run. A group of failures also embeds their [Finding].
type SoakGroup = ledger.Group

// A SoakPlace identifies a failure in a soak by the number of its Run, and its Index among that
// run's Failures.
type SoakPlace = ledger.Place

// A SoakAvoidance counts the runs that a soak has Skipped because they had the Conditions of a
// frequent failure. What names that failure. Only the soaks of earlier releases skipped any.
type SoakAvoidance = ledger.Avoidance

// SoakCounts counts a soak's finished runs by outcome: Valid, Invalid, Unknown, Interrupted and
// Unmade. The Ended method returns their sum.
type SoakCounts = ledger.Counts

// A SoakState says whether a soak is still running, or why it ended.
type SoakState = ledger.State

// The states of a soak.
const (
	SoakRunning SoakState = ledger.Running // or killed, since a killed soak cannot update its record
	SoakStopped SoakState = ledger.Stopped // stopped early by the user
	SoakDone    SoakState = ledger.Done    // reached its time limit or its number of runs
	SoakFailed  SoakState = ledger.Failed  // gave up after several runs in a row could not run
)

// A SoakOutcome is a run's verdict, or the reason why it has none. It is empty until the run has
// finished.
type SoakOutcome = ledger.Outcome

// The outcomes of a finished run.
const (
	OutcomeValid       SoakOutcome = ledger.OutcomeValid
	OutcomeInvalid     SoakOutcome = ledger.OutcomeInvalid
	OutcomeUnknown     SoakOutcome = ledger.OutcomeUnknown
	OutcomeInterrupted SoakOutcome = ledger.OutcomeInterrupted // before it showed a violation
	OutcomeUnmade      SoakOutcome = ledger.OutcomeUnmade      // an error kept the test from running
)

// Merged records what `rift merge` found: how many Parts a soak or a search was split into, how
// many were Finished, how many records were Unreadable, and Notes on each problem. The Complete
// method reports whether nothing was missing.
type Merged = ledger.Merged

// ReadSoak reads the record of the soak in dir.
func ReadSoak(dir string) (*Soak, error) { return ledger.Read(dir) }

// WriteSoak saves a soak's record in dir, followed by its HTML, JUnit and Markdown summaries.
func WriteSoak(dir string, s *Soak) error { return soak.Write(dir, s) }

// WriteSoakSummary writes a short summary of the soak in dir for a terminal: whether it passed,
// what broke, and what was tested.
func WriteSoakSummary(w io.Writer, dir string, s *Soak) error { return soak.WriteSummary(w, dir, s) }

// WriteSoakText is like [WriteSoakSummary], but adds the story of each finding, the table of
// guarantees, and the other details.
func WriteSoakText(w io.Writer, dir string, s *Soak) error { return soak.WriteText(w, dir, s) }

// WriteSoakHTML writes the page of a soak. Its links are relative to the soak's directory.
func WriteSoakHTML(w io.Writer, s *Soak) error { return soak.WriteHTML(w, s) }

// WriteSoakMarkdown writes the summary of a soak for a CI job's page.
func WriteSoakMarkdown(w io.Writer, s *Soak) error { return soak.WriteMarkdown(w, s) }

// WriteSoakComparison writes the guarantees of two soaks in one table, and lists the findings that
// only one of them has. The format is text, markdown or html. It calls the Sum method of both.
func WriteSoakComparison(w io.Writer, format string, old, current *Soak) error {
	old.Sum()
	current.Sum()
	return soak.Comparison{Old: old, New: current}.Write(w, format)
}
