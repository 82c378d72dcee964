// Package control is the protocol with which the harness injects faults into Rift's S3 service.
//
// A fault has three steps. [Client.Catch] holds a request, [Client.Inject] makes it fail, and
// [Client.End] lets later attempts succeed.
package control

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"time"
)

// Word is the first argument with which rift is the service.
const Word = "s3-service"

// The service has the S3 API on one port, and this protocol on another.
const S3Port, Port = 9000, 9001

// A Mode is a way in which a request fails.
type Mode string

// The modes.
const (
	Before   Mode = "before"   // an error, without any effect
	After    Mode = "after"    // an error, although the write was applied
	Lost     Mode = "lost"     // the request is served, but the connection breaks
	Conflict Mode = "conflict" // a conditional write is refused with 409
	Late     Mode = "late"     // the connection breaks, and the write is applied when the fault ends
	Short    Mode = "short"    // a listing has only some of its keys, and says that it is truncated
	Embedded Mode = "embedded" // the status is 200, but the body has an error, and nothing changes
)

// Modes lists all modes.
var Modes = []Mode{Before, After, Lost, Conflict, Late, Short, Embedded}

// Persistent is more attempts than the usual SDKs make. An error for so many attempts also hits the
// caller's other requests of that kind, until it has given up.
const Persistent = 12

// A Failure says what happens to a request.
type Failure struct {
	Mode   Mode
	Status int // of the error response, if the mode has one
	Times  int // how many attempts fail
	// Stall makes further writes of its kind wait until [StallTime] after the fault. They might
	// repair what the failure has broken, before a crash can show it.
	Stall bool
}

// StallTime is how soon a crash must follow a failure with Stall.
const StallTime = time.Second

// String describes the failure as a noun.
func (f Failure) String() string {
	text := map[Mode]string{
		Before: "an error", After: "an error after the write", Lost: "a lost response", Conflict: "a conflict", Late: "a late write",
		Short: "a short page", Embedded: "an error inside a 200",
	}[f.Mode]
	if f.Times >= Persistent {
		text += " at every attempt"
	}
	if f.Stall {
		text += " before a crash"
	}
	return text
}

// Common lists the failures that any write can have.
var Common = []Failure{{Mode: Before, Times: Persistent}, {Mode: Lost, Times: 1}, {Mode: After, Times: 1}, {Mode: Late, Times: 1}}

// Required lists the failures that each kind of request must have had, as far as they apply to it.
var Required = slices.Concat(Common, []Failure{{Mode: Conflict, Times: 1}, {Mode: Short, Times: 1}, {Mode: Embedded, Times: 1}})

// BeforeCrashes lists those that each kind of write must also have had, if nodes may be killed.
var BeforeCrashes = []Failure{{Mode: Before, Times: Persistent, Stall: true}, {Mode: Late, Times: 1, Stall: true}, {Mode: After, Times: Persistent, Stall: true}}

// Traits decide the ways in which a request can fail.
type Traits struct {
	Writes, Conditional bool
	Lists               bool // it lists several keys
	Embeds              bool // S3 may send its status before it knows the result
}

// Union returns the traits that either has.
func (t Traits) Union(u Traits) Traits {
	return Traits{t.Writes || u.Writes, t.Conditional || u.Conditional, t.Lists || u.Lists, t.Embeds || u.Embeds}
}

// Applies reports whether a request with some traits can fail in this way.
func (f Failure) Applies(t Traits) bool {
	switch f.Mode {
	case Before, Lost:
		return t.Writes || !f.Stall
	case Conflict:
		return t.Writes && t.Conditional
	case Short:
		return t.Lists && !f.Stall
	case Embedded:
		return t.Embeds
	}
	return t.Writes
}

// A Rule describes one fault.
type Rule struct {
	ID int
	Failure
	Callers []netip.Addr
	// Prefix is that of the request's name. If it is empty, the service prefers the kinds of
	// request that have had this failure least often.
	Prefix string
	Nth    int // 0 means the first
}

// An Outcome says what a fault has done so far.
type Outcome struct {
	Caller netip.Addr
	Name   string // of the kind of request: "PUT /data/wal-#.log"
	Object string // its path
	// Failed counts the attempts that have failed, and Applied those of them that changed the data.
	Failed, Applied int
	// Others counts the caller's other requests of that kind that have failed meanwhile.
	Others int
	// Retry is the status of the first later attempt, or 0 if there was none.
	Retry int
}

// A Report describes the requests that the service has received.
type Report struct {
	// Tried has the kinds of request that came while a fault was waiting. For each, it has the
	// IDs of the rules that have given it each failure in [Required] and [BeforeCrashes].
	Tried map[string]map[string][]int
	// Unsupported describes the first few requests that the service does not implement.
	Unsupported []string
}

// The paths of the steps. Each takes a [Rule].
const (
	CatchPath  = "/catch"
	InjectPath = "/inject"
	SettlePath = "/settle"
	EndPath    = "/end"
	ReportPath = "/report"
)

// A Client controls the service at an address.
type Client struct{ Address netip.AddrPort }

// Catch waits for a request that matches a rule, and holds it. The caller must call End, even after
// an error.
func (c Client) Catch(ctx context.Context, r Rule) (Outcome, error) {
	return call[Outcome](ctx, c, CatchPath, r)
}

// Inject makes the request that a rule holds fail, and returns when it has.
func (c Client) Inject(ctx context.Context, id int) (Outcome, error) {
	return call[Outcome](ctx, c, InjectPath, Rule{ID: id})
}

// Settle returns when a rule has failed all the attempts that it can.
func (c Client) Settle(ctx context.Context, id int) (Outcome, error) {
	return call[Outcome](ctx, c, SettlePath, Rule{ID: id})
}

// End removes a rule, and applies its late write. It may be called again.
func (c Client) End(ctx context.Context, id int) (Outcome, error) {
	return call[Outcome](ctx, c, EndPath, Rule{ID: id})
}

// Report returns what the service has seen.
func (c Client) Report(ctx context.Context) (Report, error) {
	return call[Report](ctx, c, ReportPath, Rule{})
}

// transport uses no proxy, and keeps no connection beyond a run.
var transport = &http.Transport{DisableKeepAlives: true}

func call[T any](ctx context.Context, c Client, path string, r Rule) (result T, err error) {
	body, _ := json.Marshal(r) // it has only plain values
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+c.Address.String()+path, bytes.NewReader(body))
	if err != nil {
		return result, err
	}
	response, err := transport.RoundTrip(request)
	if err == nil {
		defer response.Body.Close()
		err = json.NewDecoder(response.Body).Decode(&result)
	}
	if err != nil {
		return result, fmt.Errorf("control the S3 service: %w", err)
	}
	return result, nil
}
