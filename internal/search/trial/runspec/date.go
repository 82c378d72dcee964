package runspec

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/usage"
)

// This file chooses the date at which a simulation of unmodified programs begins.

// DateVariable is the environment variable with the default of --date.
const DateVariable = "RIFT_DATE"

// maxSkew is how far ahead of the present a file may move the date. That covers a wrong time zone.
// Following a later file would expire certificates, so the simulation shows it as older instead.
const maxSkew = 48 * time.Hour

// DateSyntax describes the values of a [Date].
const DateSyntax = "a date in the years 1980 to 2200, such as 2030-06-15 or 2030-06-15T14:00:00Z"

// A Date is the value of --date. The zero value lets Rift choose.
type Date struct{ time.Time }

// Set parses a day in UTC, or a time as in RFC 3339.
func (d *Date) Set(text string) error {
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if t, err := time.Parse(layout, text); err == nil && 1980 <= t.Year() && t.Year() <= 2200 {
			d.Time = t.UTC().Truncate(time.Second)
			return nil
		}
	}
	return errors.New("must be " + DateSyntax)
}

// String returns the date in a form that Set accepts, or "" for the zero value.
func (d Date) String() string {
	if d.IsZero() {
		return ""
	}
	return d.Format(time.RFC3339)
}

// IsGiven reports whether the user has chosen a date, with the flag or with its variable.
func (d Date) IsGiven() bool { return !d.IsZero() || os.Getenv(DateVariable) != "" }

// Type names the value in help.
func (Date) Type() string { return "date" }

// followsCalendar reports whether a new run of a test begins near the present. The reference node
// needs none of the user's files, so its seeds give the same runs on every day.
func followsCalendar(t history.Test) bool {
	return t.Engine == history.Native && (t.Exec != nil || t.SystemFile != "" || !slices.Contains(ReferenceSystems, t.System))
}

// For returns the [history.Test.Date] of a new test. Unless a date is given, that is the first full
// hour after the present and after the project's files. It stays the same while the process lives,
// so that the runs of a soak can share snapshots.
func (d Date) For(t history.Test) (time.Time, error) {
	switch text := os.Getenv(DateVariable); {
	case !d.IsZero() && t.Engine != history.Native:
		return time.Time{}, usage.Errorf("--date needs a simulation of unmodified programs: use `rift sim` with a system file, or with --engine native")
	case !d.IsZero() || !followsCalendar(t):
	case text == "":
		return hourAfter(projectOf(t).changed), nil
	default:
		if err := d.Set(text); err != nil {
			return time.Time{}, usage.Errorf("invalid $%s %q: %w", DateVariable, text, err)
		}
	}
	return d.Time, nil
}

// DateForOtherBuild returns the date for repeating a test with the user's current files, and with
// another system file unless that is empty. It is the test's own date, since the bug may depend on
// that, unless a certificate has been issued since.
func DateForOtherBuild(t history.Test, systemFile string) time.Time {
	if t.SystemFile = cmp.Or(systemFile, t.SystemFile); filepath.Base(t.SystemFile) == history.SystemFile {
		t.SystemFile, _ = OriginalFile(t.SystemFile) // or there are no current files
	}
	if followsCalendar(t) && projectOf(t).issued.After(t.SimulatedStart()) {
		return hourAfter(projectOf(t).issued)
	}
	return t.Date
}

// hourAfter returns the first full hour that is more than a second after a time.
func hourAfter(t time.Time) time.Time {
	return t.UTC().Add(time.Hour + time.Second).Truncate(time.Hour)
}

// dateArgs returns the flag that gives a test its date again.
func dateArgs(t history.Test) []string {
	if t.Date.IsZero() && !followsCalendar(t) {
		return nil
	}
	return []string{"--date", Date{t.SimulatedStart()}.String()}
}

// A project is what the directory of a command or of a system file implies for the date.
type project struct {
	changed time.Time // of its newest file, or else the present
	issued  time.Time // when its newest certificate became valid
}

// projects caches the results of projectOf by directory.
var projects sync.Map

func projectOf(t history.Test) project {
	dir := "" // a built-in system has none
	if t.Exec != nil {
		dir = t.Exec.Dir
	} else if IsSystemFile(t.SystemFile) {
		dir = filepath.Dir(absolute(t.SystemFile))
	}
	p, ok := projects.Load(dir)
	if !ok {
		p, _ = projects.LoadOrStore(dir, readProject(dir, time.Now()))
	}
	return p.(project)
}

func readProject(dir string, now time.Time) project {
	p, files := project{changed: now}, nearbyFiles(dir)
	for _, path := range files {
		if info, err := os.Stat(path); err == nil && info.ModTime().After(p.changed) && info.ModTime().Sub(now) <= maxSkew {
			p.changed = info.ModTime()
		}
	}
	for _, path := range files {
		for _, c := range certificatesIn(path) {
			if c.NotBefore.After(p.issued) && !c.NotBefore.After(p.changed) { // a later one is meant to be invalid
				p.issued = c.NotBefore
			}
		}
	}
	return p
}

// nearbyFiles returns the regular files below a directory, apart from those in runs and in hidden
// directories. Of a large tree, it returns only the upper levels.
func nearbyFiles(root string) (files []string) {
	const maxEntries = 2000
	for dirs, seen := []string{root}, 0; len(dirs) > 0 && seen < maxEntries; dirs = dirs[1:] {
		entries, _ := os.ReadDir(dirs[0]) // then the program cannot read it either
		for _, e := range entries {
			switch path := filepath.Join(dirs[0], e.Name()); {
			case e.Type().IsRegular():
				files = append(files, path)
			case e.IsDir() && !strings.HasPrefix(e.Name(), ".") && !isFile(filepath.Join(path, history.PlanFile)):
				dirs = append(dirs, path)
			}
		}
		seen += len(entries)
	}
	return files
}

// certificatesIn returns the certificates in a PEM file.
func certificatesIn(path string) (all []*x509.Certificate) {
	if !slices.Contains([]string{".pem", ".crt", ".cert", ".cer"}, filepath.Ext(path)) {
		return nil
	}
	content, _ := os.ReadFile(path) // then it has none
	for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, c)
		}
	}
	return all
}
