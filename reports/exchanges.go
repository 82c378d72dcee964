package reports

import (
	"strconv"
	"strings"

	"rift/checker"
)

// exchangeLines returns the requests and responses of an anomaly's operations, as lines of text.
func exchangeLines(a checker.Anomaly) (lines []string) {
	width := 0
	for _, e := range a.Exchanges {
		width = max(width, len(strconv.Itoa(e.Op))+2)
	}
	for _, e := range a.Exchanges {
		label := "#" + strconv.Itoa(e.Op)
		for _, call := range e.Calls {
			for _, line := range call.Lines() {
				lines = append(lines, label+strings.Repeat(" ", width-len(label))+visible(line))
				label = ""
			}
		}
	}
	return lines
}

// Exchanged returns the requests and responses of the violation's operations, as text.
func (v violation) Exchanged() string { return strings.Join(exchangeLines(v.Anomaly), "\n") }
