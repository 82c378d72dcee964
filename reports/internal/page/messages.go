package page

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/history/tape"
	"rift/internal/prose"
	"rift/reports/internal/moment"
)

// Limits on the messages in a page.
const (
	maxMessages = 5000
	longText    = 1000 // characters of a message that belongs to an operation
	shortText   = 160  // of any other
)

// A message is an arrow in the sequence diagram.
type message struct {
	Sent       time.Duration `json:"at"`
	Took       time.Duration `json:"took,omitempty"` // -1: it never arrived
	From       string        `json:"from"`
	To         string        `json:"to"`
	Connection int           `json:"connection,omitempty"`
	Bytes      int           `json:"bytes,omitempty"`
	Name       string        `json:"name,omitempty"`
	Body       string        `json:"body,omitempty"`
	Start      string        `json:"start,omitempty"` // its first bytes, if it has no text
	Op         *int          `json:"op,omitempty"`    // the invocation that has caused it, if that is known

	Response      bool `json:"response,omitempty"`
	Reset         bool `json:"reset,omitempty"`
	Failed        bool `json:"failed,omitempty"`
	InTransaction bool `json:"inTransaction,omitempty"`
	Skipped       int  `json:"skipped,omitempty"` // how many before it are not recorded
}

// recordedMessages returns the messages that a simulated run has kept, in the order in which they
// were sent.
func recordedMessages(run *history.Run, owners moment.Owners) (all []message) {
	for _, m := range run.Messages[:min(len(run.Messages), maxMessages)] {
		shown, limit := message{
			Sent: m.Sent, Took: m.Arrived - m.Sent, From: m.From, To: m.To, Connection: m.Connection, Bytes: m.Bytes,
			Response: m.Response, Reset: m.Reset, Failed: m.Failed, InTransaction: m.InTransaction, Skipped: m.Skipped,
		}, shortText
		if m.Arrived == history.Never {
			shown.Took = -1
		}
		if op, ok := owners[m.ID]; ok {
			shown.Op, limit = &op, longText
		}
		if m.Name == "" && m.Body == "" {
			shown.Start = escaped(m.Start, m.Bytes)
		}
		shown.Name, shown.Body = prose.Clip(m.Name, limit), prose.Clip(m.Body, limit)
		all = append(all, shown)
	}
	slices.SortStableFunc(all, func(a, b message) int { return cmp.Compare(a.Sent, b.Sent) })
	return all
}

// escaped returns the first few bytes of a message as text.
func escaped(start []byte, size int) string {
	const shown = 32
	start = start[:min(len(start), shown)]
	quoted := strconv.QuoteToASCII(string(start))
	if len(start) > 0 && len(start) < size {
		return quoted[1:len(quoted)-1] + "…"
	}
	return quoted[1 : len(quoted)-1]
}

// exchangedMessages returns what the clients sent and received for some operations, which is all
// that a run on real nodes knows. The messages have the times of their operations.
func exchangedMessages(ops []history.Operation, calls map[int][]history.Call) (all []message) {
	for i := 0; len(calls) > 0 && i < len(ops); i++ {
		o := &ops[i]
		for n, call := range calls[o.Index] {
			request := message{Sent: o.Invoked, From: tape.Clients, To: cmp.Or(o.Node, "system"), Op: &o.Index}
			response := message{Sent: o.Invoked, From: request.To, To: request.From, Op: &o.Index, Response: true}
			if n == len(calls[o.Index])-1 && o.Completed != history.Never {
				response.Sent, response.Failed = o.Completed, o.Type == history.Info
			}
			request.Name, request.Body, _ = strings.Cut(call.Request, "\n")
			response.Name, response.Body, _ = strings.Cut(call.Response, "\n")
			if all = append(all, request); call.Response != "" {
				all = append(all, response)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b message) int { return cmp.Compare(a.Sent, b.Sent) })
	return all
}
