package state

import (
	"strconv"

	"rift/node/internal/command"
)

const formatRecord recordKind = "format"

// Format returns the log format that every member is known to understand.
func (s *State) Format() int { return parseFormat(s.record(formatRecord, "")) }

func (t *transition) format() int { return parseFormat(t.record(formatRecord, "")) }

func parseFormat(record string, exists bool) int {
	if !exists {
		return command.Format1
	}
	format, _ := strconv.Atoi(record)
	return format
}

// setFormat carries out an OpFormat. The format never goes back.
func (t *transition) setFormat(c *command.Command) Result {
	if parseFormat(c.Value, true) > t.format() {
		t.keepRecord(formatRecord, "", c.Value)
	}
	return t.done()
}
