package tape

import (
	"bytes"
	"encoding/json"
	"errors"
	"path/filepath"
	"sort"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/secret"
)

// How many records an excerpt has before each moment, and after it.
const (
	nearMessages = 200
	nearCalls    = 100
	nearLines    = 150
)

// maxShown is the most bytes that are kept of a name, a body or a log line.
const maxShown = 1000

// An Excerpt is a part of what a tape has, in the order of time.
type Excerpt struct {
	Messages []history.Message
	Calls    []history.DiskCall
	Output   []history.OutputLine
}

// Around returns the records that are nearest to some moments.
func (e Excerpt) Around(moments []time.Duration) Excerpt {
	return Excerpt{
		Messages: near(e.Messages, moments, nearMessages, func(m *history.Message) (time.Duration, *int) { return m.Sent, &m.Skipped }),
		Calls:    near(e.Calls, moments, nearCalls, func(c *history.DiskCall) (time.Duration, *int) { return c.Time, &c.Skipped }),
		Output:   near(e.Output, moments, nearLines, func(l *history.OutputLine) (time.Duration, *int) { return l.Time, new(int) }),
	}
}

// near returns n records before each moment and n after it. fields returns a record's time, and
// where it counts those that are left out before it.
func near[T any](all []T, moments []time.Duration, n int, fields func(*T) (time.Duration, *int)) (kept []T) {
	wanted := make([]bool, len(all))
	for _, moment := range moments {
		next := sort.Search(len(all), func(i int) bool {
			at, _ := fields(&all[i])
			return at > moment
		})
		for i := max(0, next-n); i < min(len(all), next+n); i++ {
			wanted[i] = true
		}
	}
	skipped := 0
	for i, record := range all {
		if !wanted[i] {
			skipped++
			continue
		}
		_, count := fields(&record)
		*count, skipped = skipped, 0
		kept = append(kept, record)
	}
	return kept
}

// Between returns the messages that have arrived in a period. Of many, it returns the last.
func (e Excerpt) Between(from, to time.Duration) (part Excerpt) {
	const limit = 5000
	for _, m := range e.Messages {
		if from <= m.Arrived && m.Arrived <= to {
			part.Messages = append(part.Messages, m)
		}
	}
	part.Messages = part.Messages[max(0, len(part.Messages)-limit):]
	return part
}

// Clean shortens long strings. If secrets is not nil, it redacts them first. If confidential is
// set, it removes the bodies and bytes of messages, which may have tokens derived from secrets.
func (e Excerpt) Clean(secrets *secret.Redactor, confidential bool) {
	clean := func(s *string) {
		*s = secrets.Text(*s)
		if len(*s) > maxShown {
			*s = (*s)[:maxShown] + "..."
		}
		*s = strings.ToValidUTF8(*s, "\uFFFD")
	}
	for i := range e.Messages {
		m := &e.Messages[i]
		if confidential || secrets.Text(m.Body) != m.Body {
			m.Body, m.Start = "", nil
		}
		clean(&m.Name)
		clean(&m.Body)
	}
	for i := range e.Calls {
		clean(&e.Calls[i].File)
		clean(&e.Calls[i].To)
	}
	for i := range e.Output {
		clean(&e.Output[i].Text)
	}
}

// Save writes the excerpt to a run directory.
func (e Excerpt) Save(dir string) error {
	return errors.Join(
		SaveLines(filepath.Join(dir, history.MessagesFile), e.Messages),
		SaveLines(filepath.Join(dir, history.DiskFile), e.Calls),
		SaveLines(filepath.Join(dir, history.OutputFile), e.Output))
}

// SaveLines writes a file with a line of JSON for each record, unless there are none.
func SaveLines[T any](path string, records []T) error {
	var lines bytes.Buffer
	for _, r := range records {
		if err := json.NewEncoder(&lines).Encode(r); err != nil {
			return err
		}
	}
	if lines.Len() == 0 {
		return nil
	}
	return history.WriteFile(path, lines.Bytes())
}
