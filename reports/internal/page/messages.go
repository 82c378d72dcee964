package page

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"rift/harness/history"
	"rift/internal/cli/plural"
)

// maxMessages is how many messages a page shows.
const maxMessages = 100

// messages are the last messages before a simulated run's first violation.
type messages struct {
	Note string
	Rows []message
}

type message struct {
	Sent, Took string
	From, To   string // with their ports
	Bytes      int
	Start      string
}

// newMessages returns the last of a run's recorded messages, in the order in which they were sent.
func newMessages(run *history.Run) (shown messages) {
	all := slices.SortedStableFunc(slices.Values(run.Messages), func(a, b history.Message) int { return cmp.Compare(a.Sent, b.Sent) })
	shown.Note = "What the nodes and clients sent up to the end of the first violation."
	if len(all) > maxMessages {
		shown.Note += fmt.Sprintf(" These are the last %d of %s in %s.", maxMessages, plural.Thousands(len(all)), history.MessagesFile)
	}
	for _, m := range all[max(0, len(all)-maxMessages):] {
		quoted := strconv.QuoteToASCII(string(m.Start))
		start := quoted[1 : len(quoted)-1]
		if len(m.Start) < m.Bytes {
			start += "…"
		}
		shown.Rows = append(shown.Rows, message{
			Sent: fmt.Sprintf("%.6f s", m.Sent.Seconds()), Took: fmt.Sprintf("%.2f ms", float64(m.Arrived-m.Sent)/float64(time.Millisecond)),
			From: fmt.Sprint(m.From, ":", m.Ports[0]), To: fmt.Sprint(m.To, ":", m.Ports[1]), Bytes: m.Bytes, Start: start,
		})
	}
	return shown
}
