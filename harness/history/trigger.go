package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// The events that a [Trigger] can wait for.
const (
	OnBefore   = "before"        // a file call, before it has changed anything
	OnAfter    = "after"         // a file call, after its change and before it returns
	OnPoint    = "crash-point"   // any crash point; those that are rare or untried come first
	OnLog      = "log"           // a line in a node's log
	OnLeader   = "leader-change" // another node becomes the leader
	OnFault    = "fault"         // another fault or an admin operation begins
	OnSend     = "send"          // a node sends a message, before it leaves the node's host
	OnReceive  = "receive"       // a message arrives at a node's host, before the node can read it
	OnFunction = "function"      // a thread of a simulated node enters a function
	OnRequest  = "request"       // a node sends a request to another, before it leaves the node's host
	OnResponse = "response"      // the response to such a request is on its way

	OnUnsyncedSend = "unsynced-send" // a simulated node sends a message while it has unsynced data

	OnRareCode    = "rare-code"    // a simulated node runs code that the healthy cluster did not
	OnRareMessage = "rare-message" // it sends a message to another node after such code
	OnRareSync    = "rare-sync"    // it has synced a file after such code
)

// ChainLane is the lane of the faults that form chains; see rift/nemesis.Chains.
const ChainLane = "chain"

// ProvokeLane is the lane in which a soak provokes some work of a store, and hits it.
const ProvokeLane = "provoke"

// SameCode is the Match of a trigger that waits for the same rare code as the last one like it.
const SameCode = "same"

// The stages in the life of a node.
const (
	StageStart    = "start"    // from its first start until the cluster has formed
	StageRecovery = "recovery" // from a restart until it responds
	StageShutdown = "shutdown" // from the signal that asks it to stop until it exits
	StageServing  = "serving"  // at any other time
)

// A Trigger makes a planned fault wait for an event. The wait begins at the fault's time, or when
// the previous fault of its lane has been healed. The fault's duration counts from the event.
type Trigger struct {
	// before, after, crash-point, log, leader-change, fault, send, receive, function, request,
	// response, unsynced-send, rare-code, rare-message or rare-sync
	On string `json:"on"`
	// before and after: the kind of file call, such as sync, or any
	Call string `json:"call,omitempty"`
	// before and after: a pattern for the path; log: a regular expression; fault: its kind; send
	// and receive: text that the message contains, or bytes such as 0x0a1f; function: its name;
	// request and response: the beginning of the request's name, or empty to let Rift pick;
	// rare events: a function or a place in it, same, or empty to let Rift pick
	Match string `json:"match,omitempty"`
	// send and receive: the node at the other end, or clients; empty: any other node
	Peer string `json:"peer,omitempty"`
	// where the event must occur; empty: on any node that the fault may hit
	Node string `json:"node,omitempty"`
	// the stage that the node must be in; empty: any but start
	Stage string `json:"stage,omitempty"`
	Nth   int    `json:"nth,omitempty"` // which occurrence on a node; 0 means the first
	// how many writes or syncs it may then skip, until their file is unsynced in several pages
	Straddle int `json:"straddle,omitempty"`
	// the time from the event to the injection, during which a call, message or thread stays
	// blocked
	Delay Duration `json:"delay,omitempty"`
	// during Delay, the node's other file calls are blocked too
	Stall bool `json:"stall,omitempty"`
	// the longest wait; 0 means until the phase ends
	Within Duration `json:"within,omitempty"`
	// after Within, the fault is injected without its event
	Anyway bool `json:"anyway,omitempty"`
	// the wait begins as the previous fault of the lane is injected, on the node of that fault's
	// event; if that fault is never injected, neither is this one
	Then bool `json:"then,omitempty"`
	// with Then, the wait begins as that fault is healed
	SinceHeal bool `json:"since_heal,omitempty"`
	// with Then, the event must occur on any node but that one, and a message must be between two
	// such nodes
	Others bool `json:"others,omitempty"`
	// the run counts even if the event never occurs
	Optional bool `json:"optional,omitempty"`
}

// AtCall reports whether the trigger waits for a file call. It is false for nil.
func (t *Trigger) AtCall() bool {
	return t != nil && (t.On == OnBefore || t.On == OnAfter || t.On == OnPoint)
}

// AtMessage reports whether the trigger waits for a message. It is false for nil.
func (t *Trigger) AtMessage() bool {
	return t != nil && (t.On == OnSend || t.On == OnReceive || t.On == OnUnsyncedSend)
}

// AtRequest reports whether the trigger waits for a request or its response. It is false for nil.
func (t *Trigger) AtRequest() bool { return t != nil && (t.On == OnRequest || t.On == OnResponse) }

// Picks reports whether Rift picks the crash point, the request or the code for which the trigger
// waits. It is false for nil.
func (t *Trigger) Picks() bool {
	return t != nil && t.On == OnPoint || t.AtRequest() && t.Match == "" || t.AtRare() && (t.Match == "" || t.Match == SameCode)
}

// AtRare reports whether the trigger waits for rare code, or for a message or a sync that follows
// it. It is false for nil.
func (t *Trigger) AtRare() bool {
	return t != nil && (t.On == OnRareCode || t.On == OnRareMessage || t.On == OnRareSync)
}

// AtFunction reports whether the trigger waits for a function. It is false for nil.
func (t *Trigger) AtFunction() bool { return t != nil && t.On == OnFunction }

// AtNode reports whether the event occurs on one node, which Node may name. It is false for nil.
func (t *Trigger) AtNode() bool {
	return t.AtCall() || t.AtMessage() || t.AtRequest() || t.AtFunction() || t.AtRare() || t != nil && t.On == OnLog
}

// AtStart reports whether the trigger waits in the first start, and so before the main phase. It is
// false for nil.
func (t *Trigger) AtStart() bool { return t != nil && t.Stage == StageStart }

// Follows reports whether Then is set. It is false for nil.
func (t *Trigger) Follows() bool { return t != nil && t.Then }

// MayMiss reports whether Optional is set. It is false for nil.
func (t *Trigger) MayMiss() bool { return t != nil && t.Optional }

// Aimed reports whether a fault is meant for its event, rather than for a time at which that event
// happened to occur. It is false for nil.
func (t *Trigger) Aimed() bool { return t != nil && (!t.Anyway || t.Stage == StageRecovery) }

// callVerbs names the file calls in sentences.
var callVerbs = map[string]string{
	"any": "changing", "write": "writing to", "sync": "syncing", "create": "creating", "rename": "renaming",
	"unlink": "deleting", "truncate": "truncating", "allocate": "allocating space for", "link": "linking",
	"mkdir": "creating", "rmdir": "deleting", "read": "reading",
}

// String describes the event: `after renaming "*.tmp" on n2 during recovery`.
func (t Trigger) String() string {
	var text string
	switch t.On {
	case OnBefore, OnAfter:
		what := "a file"
		switch {
		case t.Match != "":
			what = `"` + t.Match + `"`
		case t.Call == "mkdir" || t.Call == "rmdir":
			what = "a directory"
		}
		text = t.On + " " + cmp.Or(callVerbs[t.Call], t.Call) + " " + what
	case OnPoint:
		text = "at a crash point"
	case OnLog:
		text = fmt.Sprintf("at a log line that matches %q", t.Match)
	case OnLeader:
		text = "at a change of leader"
	case OnFault:
		text = "at the start of " + t.Match
	case OnFunction:
		text = "on entering " + t.Match
	case OnRareCode, OnRareMessage, OnRareSync:
		code := t.Match
		if t.Picks() {
			code = "rare code"
		}
		text = map[string]string{OnRareCode: "in ", OnRareMessage: "at a message after ", OnRareSync: "at a sync after "}[t.On] + code
	case OnRequest, OnResponse:
		if text = "at a " + t.On; t.Match != "" {
			text = fmt.Sprintf("at the %s %q", strings.Replace(t.On, OnResponse, "response to", 1), t.Match)
		}
	case OnSend:
		text = "at a message to " + cmp.Or(t.Peer, "another node")
	case OnUnsyncedSend:
		text = "at a message to " + cmp.Or(t.Peer, "another node") + " ahead of a sync"
	case OnReceive:
		text = "at a message from " + cmp.Or(t.Peer, "another node")
	}
	if t.AtMessage() && t.Match != "" {
		text += fmt.Sprintf(" that contains %q", t.Match)
	}
	if t.Nth > 1 {
		text += fmt.Sprintf(" (occurrence %d)", t.Nth)
	}
	if t.Node != "" {
		text += " on " + t.Node
	} else if t.Others {
		text += " on one of the other nodes"
	}
	return text + during(t.Stage)
}

// during describes a stage for the end of a phrase. Serving goes without saying.
func during(stage string) string {
	switch stage {
	case StageStart:
		return " during the first start"
	case StageRecovery:
		return " during recovery"
	case StageShutdown:
		return " during shutdown"
	}
	return ""
}

// An Event is what a fault fell on: the event that its trigger waited for, or else the last file
// call before a kill or power failure.
type Event struct {
	Text string `json:"text"` // in words: "after rename of snap/7.tmp to snap/7 on n2"
	Node string `json:"node,omitempty"`
	// the other end, if the event is a message: a node, or clients
	Peer string `json:"peer,omitempty"`
	// when it occurred, in nanoseconds since the start of the run
	Time time.Duration `json:"time"`
	// the fault did not wait for this event, but came shortly after it
	Nearest bool `json:"nearest,omitempty"`

	// the name of the request, if the event is one or its response
	Request string `json:"request,omitempty"`
	// the function that a thread entered, if that is the event
	Function string `json:"function,omitempty"`
	// the place that the node reached, if the event is rare code or follows it
	Code string `json:"code,omitempty"`
	// the crash point, if the event is a file call
	Point CrashPoint `json:"point,omitzero"`
	File  string     `json:"file,omitempty"` // the call's path in the data directory
	// the latest calls that had changed the node's disk, in words, the oldest first
	Calls string `json:"calls,omitempty"`
	// the node passes the point much less often than its most frequent one
	Rare bool `json:"rare,omitempty"`
	// a wait that had begun this many nanoseconds before the event would have ended at the point's
	// Nth occurrence, with time to spare; in a recovery, both count from the restart
	Lead time.Duration `json:"lead,omitempty"`
	Nth  int           `json:"nth,omitempty"`
	// the call or message was let go before the fault had taken effect, which took too long
	Passed bool `json:"passed,omitempty"`
}

// A CrashPoint is a place in a store's work at which a fault can hit it.
type CrashPoint struct {
	When string `json:"when"` // before or after
	Call string `json:"call"` // write, sync, rename, ...
	// in the data directory, with a # for each number or ID: "wal/#-#.log"
	Path  string `json:"path"`
	Stage string `json:"stage"` // start, recovery, serving or shutdown
}

// String describes the point: `after renaming "snap/#.tmp" during recovery`.
func (p CrashPoint) String() string {
	return Trigger{On: p.When, Call: p.Call, Match: p.Path, Stage: p.Stage}.String()
}

// IsRead reports whether the point is before a read. A call can fail there, but a crash leaves the
// same files as at the next change.
func (p CrashPoint) IsRead() bool { return p.Call == "read" }

// A PointCount says how often nodes passed a crash point, and which faults hit them there.
type PointCount struct {
	CrashPoint
	Count int `json:"count"` // over all nodes
	// in how many different seconds it was passed, summed over all nodes
	Seconds int `json:"seconds"`
	// Most is the most calls of one node in one completed recovery or start. It describes only the
	// run in progress, and is not stored.
	Most int `json:"-"`
	// when it was first passed, in nanoseconds since the start of the run
	First time.Duration `json:"first,omitempty"`
	// the most calls of one node that were each less than 250 ms apart
	Burst int `json:"burst,omitempty"`
	// the point that has always come next, if this one is after a call and there is such a point
	Next CrashPoint `json:"next,omitzero"`
	// how many faults waited for it and took effect, by kind: "kill", "kill all" if the fault hit
	// several nodes at once, or "kill alone" in a cluster of one node
	Tried map[string]int `json:"tried,omitempty"`
}

// Tries returns how many faults have hit the point.
func (c PointCount) Tries() (n int) {
	for _, tries := range c.Tried {
		n += tries
	}
	return n
}

// MaxCrashPoints limits the length of [CrashPoints].
const MaxCrashPoints = 2000

// CrashPoints lists the crash points of one or more runs, the rarest first. It is the content of
// points.json.
type CrashPoints []PointCount

// ServingSeconds returns the seconds of the point that the nodes passed most steadily while they
// served. Other stages do not count, since a node that cannot start passes their points for as long
// as it is restarted.
func (c CrashPoints) ServingSeconds() (most int) {
	for _, p := range c {
		if p.Stage == StageServing && !p.IsRead() {
			most = max(most, p.Seconds)
		}
	}
	return most
}

// Split separates the points of calls that change a disk from those of reads.
func (c CrashPoints) Split() (changes, reads CrashPoints) {
	for _, p := range c {
		if p.IsRead() {
			reads = append(reads, p)
		} else {
			changes = append(changes, p)
		}
	}
	return changes, reads
}

// Merge returns the sum of two lists, and changes neither. Beyond [MaxCrashPoints], it drops the
// points that only other has.
func (c CrashPoints) Merge(other CrashPoints) CrashPoints {
	var sum CrashPoints
	index := make(map[CrashPoint]int)
	for _, p := range slices.Concat(c, other) {
		i, known := index[p.CrashPoint]
		if !known {
			if len(sum) < MaxCrashPoints {
				p.Tried = maps.Clone(p.Tried)
				index[p.CrashPoint], sum = len(sum), append(sum, p)
			}
			continue
		}
		if p.Count > 0 && sum[i].Next != p.Next {
			if sum[i].Next = (CrashPoint{}); sum[i].Count == 0 { // it had only been tried
				sum[i].Next = p.Next
			}
		}
		sum[i].Count += p.Count
		sum[i].Seconds += p.Seconds
		sum[i].Most, sum[i].Burst = max(sum[i].Most, p.Most), max(sum[i].Burst, p.Burst)
		sum[i].First = min(cmp.Or(sum[i].First, p.First), cmp.Or(p.First, sum[i].First))
		for kind, tries := range p.Tried {
			if sum[i].Tried == nil {
				sum[i].Tried = make(map[string]int)
			}
			sum[i].Tried[kind] += tries
		}
	}
	slices.SortFunc(sum, func(a, b PointCount) int {
		return cmp.Or(cmp.Compare(a.Count, b.Count), strings.Compare(a.Stage, b.Stage), strings.Compare(a.Path, b.Path),
			strings.Compare(a.Call, b.Call), strings.Compare(b.When, a.When))
	})
	return sum
}
