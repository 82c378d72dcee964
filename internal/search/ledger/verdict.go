package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/history/replication"
	"rift/internal/prose"
)

// Gate returns the verdict that decides the exit code. It is the soak's verdict, except that a run
// whose failures are all listed counts as valid.
func (s *Soak) Gate() checker.Verdict {
	switch {
	case slices.ContainsFunc(s.Failures, func(g Group) bool { return !g.isExcused() && !g.isDoubtful() }), Broken(s) != "":
		return checker.Invalid
	case Shortfall(s) != "":
		return checker.Unknown
	}
	return checker.Valid
}

// Shortfall says which evidence a soak lacks for exit code 0. It returns "" only if the soak has
// all of it. This is the one definition of valid, for stores and commands alike.
func Shortfall(s *Soak) string {
	c, checked := s.Counts, s.Counts.Valid+s.Counts.Invalid
	unsettled, misbehaved, undecided, unguarded := s.whyUnsettled(), s.whyMisbehaved(), s.whyUndecided(), s.whyUnguarded()
	unexercised := s.whyUnexercised()
	var gap Run
	if at := slices.IndexFunc(s.Runs, Unexplained); at >= 0 {
		gap = s.Runs[at]
	}
	for _, need := range []struct {
		met       bool
		otherwise string
	}{
		{s.Build.Mixed == "", fmt.Sprintf("The %s proves nothing, since %s.", s.kind(), s.Build.Mixed)},
		{s.LikeBase == "", fmt.Sprintf("The base may be the same build as the change, since %s. Give the base build its own files.", s.LikeBase)},
		{misbehaved == "", misbehaved},
		{checked > s.Build.Inherited, "No run has a verdict." + s.mainCause()},
		{!s.IsSearch() || checked+c.Unknown >= s.Wanted, plural.Count(s.Wanted-checked-c.Unknown, "seed") + " did not run to the end."},
		{!s.IsGate() || s.State == Done || s.State == Failed || c.Unmade > 0, "The gate did not run to the end."},
		{s.State != Failed, fmt.Sprintf("The %s gave up, since its last tests could not run: %s", s.kind(), sentence(gap.Reason))},
		{!gap.Ended(), fmt.Sprintf("Run %d may hide a failure: %s", gap.Number, sentence(gap.Reason))},
		{unexercised == "", unexercised},
		{len(Unconfirmed(s)) == 0, fmt.Sprintf("%s failed while Rift was listing the tests or shrinking a failure, and nothing explains that.", prose.FirstFew(Unconfirmed(s), maxNamed))},
		{unsettled == "", unsettled},
		{undecided == "", undecided},
		{unguarded == "", unguarded},
		{checked >= c.Unknown, fmt.Sprintf("Only %d of %s had a verdict; at least half must.", checked, plural.Count(checked+c.Unknown, "run")) + s.mainCause()},
		{s.State != Stopped || s.Flags["part"] == "", "The part was stopped before its end, so the merge needs it to be resumed."},
		{!LacksParts(s), fmt.Sprintf("The %s was %s.", s.kind(), cmp.Or(s.Merged, new(Merged)))},
		{len(s.Untried()) == 0 || s.Flags["part"] != "", s.whyUntried()}, // what one part lacks, another may have
	} {
		if !need.met {
			return need.otherwise
		}
	}
	return ""
}

// maxNamed is how many tests or faults the reason of a verdict names.
const maxNamed = 3

// Checked reports whether a run has a verdict. Only such a run is evidence.
func Checked(r Run) bool { return r.Outcome == OutcomeValid || r.Outcome == OutcomeInvalid }

// Unfinished reports whether a run was stopped, or could not run. A resumed soak repeats it.
func Unfinished(r Run) bool { return r.Outcome == OutcomeInterrupted || r.Outcome == OutcomeUnmade }

// Unexplained reports whether a run may have had a failure that its outcome does not show.
func Unexplained(r Run) bool { return r.Outcome == OutcomeUnmade || r.Incomplete }

// Untried returns what the soak must show, and has not.
func (s *Soak) Untried() []string {
	if s.Required == nil { // as in the record of an earlier release
		return slices.DeleteFunc(slices.Clone(s.Basic), func(kind string) bool { return s.Faults[kind] || kind == "kill" && s.Faults["power"] })
	}
	return slices.DeleteFunc(slices.Clone(s.Required), func(name string) bool { return !Lacks(s, name) })
}

// Lacks reports whether a soak must show something, and has not.
func Lacks(s *Soak, name string) bool {
	_, required := slices.BinarySearch(s.Required, name)
	_, shown := slices.BinarySearch(s.Shown, name)
	return required && !shown
}

// Unconfirmed returns the tests that have failed in a trial, but in none of the soak's runs.
func Unconfirmed(s *Soak) []string {
	return slices.DeleteFunc(slices.Clone(s.Sighted), func(test string) bool { return HasFailed(s, test) })
}

// Doubted returns the first run of each finding that has only runs which are [Run.Unconfirmed].
func Doubted(s *Soak) (runs []int) {
	for _, g := range s.Failures {
		if len(g.Runs) > 0 && !slices.ContainsFunc(g.Runs, func(number int) bool { return !RunOf(s, number).Unconfirmed }) {
			runs = append(runs, g.Runs[0])
		}
	}
	return runs
}

// HasFailed reports whether a test is among a soak's findings.
func HasFailed(s *Soak, test string) bool {
	return slices.ContainsFunc(s.Failures, func(g Group) bool { return g.Example.Detail == test || g.Example.FullDetail() == test })
}

func (s *Soak) whyUntried() string {
	untried, ineffective := s.Untried(), Ineffective(s)
	if slices.Contains(untried, LossyDisk) {
		return "That proves little, since power failures need access to /dev/fuse. Try --cluster sim, or add --disk host to pass without them."
	}
	if slices.Equal(untried, []string{Failover}) {
		return "That proves little, since " + s.whyNoFailover()
	}
	switch untried = slices.DeleteFunc(untried, func(name string) bool { return name == Failover }); {
	case slices.ContainsFunc(untried, func(name string) bool { _, isFault := s.Faults[name]; return !isFault }):
		return fmt.Sprintf("That proves little, since there is no result for %s.", prose.FirstFew(untried, maxNamed))
	case slices.ContainsFunc(untried, func(kind string) bool { return !slices.Contains(ineffective, kind) }):
		return fmt.Sprintf("That proves little, since no run had a %s fault and a verdict; run longer.", strings.Join(untried, " or "))
	}
	return fmt.Sprintf("That proves little, since no %s fault took effect; the runs' reports say why.", strings.Join(untried, " or "))
}

// whyNoFailover completes a sentence on why no run has shown a failover, and adds advice.
func (s *Soak) whyNoFailover() string {
	switch r := s.Replication; {
	case time.Duration(r.Unreplaced) >= replication.Patience:
		return fmt.Sprintf("there was no failover: no other node took over from a lost one within %s. %s",
			time.Duration(r.Unreplaced).Truncate(time.Second), replication.NoFailoverAdvice)
	case !r.HasLeader && r.Writers != replication.OneWriter:
		return "no run with a verdict has shown that writes continue without each node in turn; run longer, or give the store a `view` that names its leader."
	}
	return "no run had a failover and a verdict; run longer."
}

// verdict returns the soak's verdict, which known findings do not change, and its reason.
func (s *Soak) verdict(findings int) (checker.Verdict, string) {
	c := s.Counts
	finished := c.Valid + c.Invalid + c.Unknown
	unpromised := lists.Count(s.Failures, func(g Group) bool { return g.Status == NotPromised })
	switch all, gate := plural.Count(finished, "run"), s.Gate(); {
	case Broken(s) != "":
		return gate, Broken(s)
	case gate == checker.Unknown && slices.ContainsFunc(s.Failures, Group.isDoubtful),
		gate == checker.Unknown && unpromised == len(s.Failures) && s.whyMisbehaved() != "":
		return gate, Shortfall(s)
	case len(s.Failures) > 0 && unpromised == len(s.Failures):
		reason := fmt.Sprintf("No promise was broken in %s. Faults for which the system promises nothing caused %s. ", all, plural.Count(findings, "finding"))
		return gate, reason + Shortfall(s)
	case c.Invalid > 0 && Base(s) != "" && gate == checker.Invalid:
		return gate, "The change has caused a failure: " + sentence(lists.First(s.Failures, Blames).Name())
	case c.Invalid > 0 && Base(s) != "":
		return gate, fmt.Sprintf("The change has caused no failure in %s, although old bugs showed in %d. ", all, c.Invalid) + cmp.Or(Shortfall(s), s.hiddenByBase())
	case c.Invalid > 0:
		reason := fmt.Sprintf("%d of %s violated a guarantee (%s).", c.Invalid, all, plural.Count(findings, "finding"))
		if n := s.Build.Inherited; n > 0 {
			reason += fmt.Sprintf(" That includes %s of an earlier build.", plural.Count(n, "run"))
		}
		if gate != checker.Invalid && unpromised > 0 {
			reason += " Every broken promise is listed as known. " + Shortfall(s)
		} else if gate != checker.Invalid {
			reason += " Every violation is listed as known. " + Shortfall(s)
		} else if s.Merged != nil && s.Build.Mixed != "" {
			reason += fmt.Sprintf(" The %s has no single build, since %s.", s.kind(), s.Build.Mixed)
		} else if LacksParts(s) {
			reason += fmt.Sprintf(" The %s was %s.", s.kind(), s.Merged)
		}
		return checker.Invalid, reason
	case gate == checker.Valid:
		return gate, fmt.Sprintf("No violations found; %d of %s (%d%%) passed.", c.Valid, all, 100*c.Valid/finished)
	case c.Valid > 0:
		return gate, fmt.Sprintf("No violations found in %s. %s", all, Shortfall(s))
	case c.Unmade > 0 && finished == 0:
		return gate, "No test could be run." + s.mainCause()
	}
	return checker.Unknown, Shortfall(s)
}
