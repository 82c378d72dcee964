package judge

import (
	"strings"
	"testing"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

func TestASilentClientIsMissingEvidence(t *testing.T) {
	w, err := runspec.FindWorkload("register")
	if err != nil {
		t.Fatal(err)
	}
	report := Run(t.Context(), &history.Run{Silence: history.Silence{Requests: 2, Function: "read"}}, w)
	tries := report.Exercised()[verdict.Feature{Kind: verdict.Client}]
	if report.Verdict != checker.Unknown || tries != (verdict.Tries{Tried: 1}) || !strings.Contains(report.Reason, "2 requests without writing a response") {
		t.Errorf("%s, with %+v: %s", report.Verdict, tries, report.Reason)
	}
}
