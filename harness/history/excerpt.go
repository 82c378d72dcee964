package history

import "time"

// A simulated run with a violation keeps the messages, file calls and log lines around it, and
// around the faults that led to it. Package tape has the limits. Messages have no bodies if the
// system has secrets.

// A Message is data that one simulated machine has sent to another. It is one line of
// [MessagesFile]. Older runs have only the fields up to Start.
type Message struct {
	Sent    time.Duration `json:"sent"`
	Arrived time.Duration `json:"arrived"` // Never if it did not
	From    string        `json:"from"`    // a node, or "clients"
	To      string        `json:"to"`
	Ports   [2]uint16     `json:"ports"`
	Bytes   int           `json:"bytes"`
	Start   []byte        `json:"start"` // its first bytes

	// ID is its number among all messages of the run, from 1. Connection is that of its connection.
	ID         int `json:"id,omitempty"`
	Connection int `json:"connection,omitempty"`
	// Dialed is when its connection was opened, if it is the first message from that end.
	Dialed time.Duration `json:"dialed,omitempty"`
	// Name is the request or the status of the response, if the protocol is known.
	Name string `json:"name,omitempty"`
	Body string `json:"body,omitempty"` // what else it has, if that is text
	// Response means that the end which accepted the connection has sent it.
	Response bool `json:"response,omitempty"`
	// Reset means that it has no data, but tells its receiver that the connection was reset.
	Reset  bool `json:"reset,omitempty"`
	Failed bool `json:"failed,omitempty"` // it reports an error
	// InTransaction means that the database has an open transaction after this response.
	InTransaction bool `json:"in_transaction,omitempty"`
	// Request is the ID of the request that it continues, responds to or cuts off.
	Request int `json:"request,omitempty"`
	// Serves is the ID of the request that its sender was serving, if there was only one on that
	// thread or that node.
	Serves int `json:"serves,omitempty"`
	// Skipped is how many messages before it are left out.
	Skipped int `json:"skipped,omitempty"`
}

// A DiskCall is a call that changes a simulated node's disk. It is one line of [DiskFile].
type DiskCall struct {
	Time    time.Duration `json:"time"` // when it ended
	Node    string        `json:"node"`
	Call    string        `json:"call"`             // write, sync, rename, ...
	File    string        `json:"file"`             // in the data directory
	To      string        `json:"to,omitempty"`     // the new path of a rename
	Offset  int64         `json:"offset,omitempty"` // of a write
	Bytes   int           `json:"bytes,omitempty"`  // likewise
	Error   string        `json:"error,omitempty"`
	Skipped int           `json:"skipped,omitempty"` // how many calls before it are left out
}

// An OutputLine is a line that a simulated node has logged while it served a known request. It is
// one line of [OutputFile].
type OutputLine struct {
	Time time.Duration `json:"time"`
	Node string        `json:"node"`
	Text string        `json:"text"`
	// Serves is the ID of the request that the writing thread was serving.
	Serves int `json:"serves"`
}
