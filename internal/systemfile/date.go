package systemfile

import (
	"time"

	"rift/internal/base/yamlconf"
)

// DateSyntax describes the strings that [ParseDate] accepts.
const DateSyntax = "a date in the years 1980 to 2200, such as 2030-06-15 or 2030-06-15T14:00:00Z"

var date = yamlconf.Scalar(DateSyntax, map[string]any{"type": "string", "pattern": `^\d{4}-\d\d-\d\d(T.+)?$`}, ParseDate)

// ParseDate parses the date at which a simulation begins: a day in UTC, or a time as in RFC 3339.
func ParseDate(text string) (_ time.Time, ok bool) {
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if t, err := time.Parse(layout, text); err == nil && 1980 <= t.Year() && t.Year() <= 2200 {
			return t.UTC().Truncate(time.Second), true
		}
	}
	return time.Time{}, false
}
