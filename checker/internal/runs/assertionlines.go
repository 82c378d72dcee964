package runs

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"rift/internal/history/logline"
)

// The kinds of assertion.
const (
	assertAlways      = "always"      // the condition is true whenever it is evaluated
	assertSometimes   = "sometimes"   // it is true at least once
	assertReachable   = "reachable"   // the line of code is reached at least once
	assertUnreachable = "unreachable" // it never is
)

// assertionLine is a line written by an Antithesis SDK. Assert is nil if it is not about an
// assertion.
type assertionLine struct {
	Assert *struct {
		Type      string          `json:"assert_type"`
		Message   string          `json:"message"`
		Hit       *bool           `json:"hit"`      // false: declared, but not reached yet
		MustHit   bool            `json:"must_hit"` // it must be reached at least once
		Condition bool            `json:"condition"`
		Details   json.RawMessage `json:"details"`
		Location  struct {
			File     string `json:"file"`
			Function string `json:"function"`
			Line     int    `json:"begin_line"`
		} `json:"location"`
	} `json:"antithesis_assert"`
}

// kind returns the kind of the assertion, or "" if it is unknown.
func (l assertionLine) kind() string {
	switch kind := strings.ToLower(l.Assert.Type); kind {
	case assertAlways, assertSometimes, assertReachable, assertUnreachable:
		return kind
	case "reachability":
		if l.Assert.MustHit {
			return assertReachable
		}
		return assertUnreachable
	}
	return ""
}

// place returns the assertion's source location, or "" if the line has none.
func (l assertionLine) place() string {
	at := l.Assert.Location
	if at.File == "" {
		return at.Function
	}
	return fmt.Sprintf("%s:%d", filepath.Base(at.File), at.Line)
}

// aboutCgo is an assertion that the Antithesis Go SDK makes itself, and that fails in programs
// without cgo. It is not about the program.
const aboutCgo = "Go application under test compiled with CGO enabled"

// readAssertions calls use for each assertion in a file. It returns the number of unreadable lines.
func readAssertions(ctx context.Context, path string, use func(assertionLine)) (unread int, err error) {
	err = logline.Each(path, func(l logline.Line) error {
		var line assertionLine
		switch err := json.Unmarshal([]byte(l.Text), &line); {
		case strings.TrimSpace(l.Text) == "":
		case err != nil, line.Assert != nil && (line.kind() == "" || line.Assert.Message == ""):
			unread++
		case line.Assert != nil && line.Assert.Message != aboutCgo:
			use(line)
		}
		return ctx.Err()
	})
	return unread, err
}
