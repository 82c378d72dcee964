package runspec

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/systemfile"
)

// This file chooses the date at which a simulation of unmodified programs begins. A store may seed
// its random numbers with the time, so the date must not depend on the present or on the times of
// files.

// DateVariable is the environment variable with the default of --date.
const DateVariable = "RIFT_DATE"

// DefaultDay is the day on which the user's programs begin, unless they need another. It lies in
// the future, so that every installed file is older, and programs see its true time. Caches such as
// Python's compare that time.
const DefaultDay = "2036-06-15"

var defaultDate, _ = systemfile.ParseDate(DefaultDay)

// A Date is the value of --date. The zero value lets Rift choose.
type Date struct{ time.Time }

// Set parses a day in UTC, or a time as in RFC 3339.
func (d *Date) Set(text string) error {
	t, ok := systemfile.ParseDate(text)
	if !ok {
		return errors.New("must be " + systemfile.DateSyntax)
	}
	d.Time = t
	return nil
}

// String returns the date in a form that Set accepts, or "" for the zero value.
func (d Date) String() string {
	switch {
	case d.IsZero():
		return ""
	case d.Equal(d.Truncate(24 * time.Hour)):
		return d.UTC().Format(time.DateOnly)
	}
	return d.Format(time.RFC3339)
}

// IsGiven reports whether the user has chosen a date, with the flag or with its variable.
func (d Date) IsGiven() bool { return !d.IsZero() || os.Getenv(DateVariable) != "" }

// Type names the value in help.
func (Date) Type() string { return "date" }

// needsDate reports whether a test simulates the user's programs. The reference node needs none of
// the user's files, and begins at [history.SimulatedDate].
func needsDate(t history.Test) bool {
	return t.Engine == history.Native && (t.Exec != nil || t.SystemFile != "" || !slices.Contains(ReferenceSystems, t.System))
}

// For returns the [history.Test.Date] of a new test of a system. The first of these decides: the
// flag, its variable, the system file, the system's certificates, and [DefaultDay].
func (d Date) For(t history.Test, system harness.System) (time.Time, error) {
	switch text := os.Getenv(DateVariable); {
	case !d.IsZero() && t.Engine != history.Native:
		return time.Time{}, usage.Errorf("--date needs a simulation of unmodified programs: use `rift sim` with a system file, or with --engine native")
	case !d.IsZero() || !needsDate(t):
	case text == "":
		return dateNear(defaultDate, t, fileOf(system)), nil
	default:
		if err := d.Set(text); err != nil {
			return time.Time{}, usage.Errorf("invalid $%s %q: %w", DateVariable, text, err)
		}
	}
	return d.Time, nil
}

// DateForOtherBuild returns the date for repeating a test with the user's current files, and with
// another system file unless that is empty. It is the test's own date, since the bug may depend on
// that, unless the current files need another.
func DateForOtherBuild(t history.Test, systemFile string) time.Time {
	if t.SystemFile = cmp.Or(systemFile, t.SystemFile); filepath.Base(t.SystemFile) == history.SystemFile {
		t.SystemFile, _ = OriginalFile(t.SystemFile) // or there are no current files
	}
	if !needsDate(t) {
		return t.Date
	}
	var f systemfile.File
	if t.Exec == nil && IsSystemFile(t.SystemFile) {
		system, _ := FindSystem(t.SystemFile, "") // the run reports the error
		f = fileOf(system)
	}
	if date := dateNear(t.SimulatedStart(), t, f); !date.Equal(t.SimulatedStart()) {
		return date
	}
	return t.Date
}

// dateNear returns the preferred date, unless a test's system file or certificates need another.
// The file is zero if the test has none.
func dateNear(preferred time.Time, t history.Test, f systemfile.File) time.Time {
	if !f.Date.IsZero() {
		return f.Date
	}
	return certificatesOf(t, f).dateNear(preferred)
}
