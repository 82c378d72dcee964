package tape

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/secret"
	"rift/internal/wire"
)

var (
	clients = netip.MustParseAddr("10.0.0.1")
	web     = netip.MustParseAddr("10.0.0.11")
	cache   = netip.MustParseAddr("10.0.0.12")
)

// A recording is a tape on which each reading of the clock takes 2 ms.
type recording struct{ Tape }

func record() *recording {
	var now time.Duration
	r := new(recording)
	r.Start(func() time.Duration { now += 2 * time.Millisecond; return now })
	r.Name(clients, Clients)
	r.Name(web, "web")
	r.Name(cache, "cache")
	return r
}

// dial opens a connection from a port, and returns its two flows.
func (r *recording) dial(from, to netip.Addr, port uint16) (out, back wire.Flow) {
	out = wire.Flow{From: netip.AddrPortFrom(from, port), To: netip.AddrPortFrom(to, 8000)}
	r.Dialed(out)
	return out, wire.Flow{From: out.To, To: out.From}
}

// send lets one thread send something, and another read it.
func (r *recording) send(f wire.Flow, sender, reader int, data string) {
	r.SetThread(sender)
	number := r.Sent(f, []byte(data))
	r.Arrived(f, number)
	r.Read(f, reader)
}

const (
	get  = "GET /%s HTTP/1.1\r\n\r\n"
	ok   = "HTTP/1.1 200 OK\r\n\r\n"
	incr = "*2\r\n$4\r\nINCR\r\n$1\r\n%s\r\n"
)

// served lists the requests to the cache and the log lines, each with the request that it served.
func served(all Excerpt) (list []string) {
	names := make(map[int]string)
	for _, m := range all.Messages {
		if names[m.ID] = m.Name; m.To == "cache" {
			list = append(list, m.Name+": "+names[m.Serves])
		}
	}
	for _, l := range all.Output {
		list = append(list, l.Text+": "+names[l.Serves])
	}
	return list
}

func TestMessagesServeARequestOnlyIfTheTapeShowsThat(t *testing.T) {
	for name, tc := range map[string]struct {
		reads, responds [2]int // the threads that do so for the requests a and b
		want            []string
	}{
		"a thread for each": {[2]int{1, 2}, [2]int{1, 2}, []string{"INCR a: GET /a", "INCR a: GET /a", "INCR b: GET /b", "INCR c: ", "oops: GET /a"}},
		"an event loop":     {[2]int{1, 1}, [2]int{1, 1}, []string{"INCR a: GET /a", "INCR a: ", "INCR b: GET /b", "INCR c: "}},
		"goroutines":        {[2]int{1, 2}, [2]int{2, 2}, []string{"INCR a: GET /a", "INCR a: ", "INCR b: GET /b", "INCR c: "}},
	} {
		r := record()
		a, toA := r.dial(clients, web, 1)
		b, toB := r.dial(clients, web, 2)
		toCache, _ := r.dial(web, cache, 3)
		r.send(a, 0, tc.reads[0], fmt.Sprintf(get, "a"))
		r.send(toCache, tc.reads[0], 9, fmt.Sprintf(incr, "a"))
		r.send(b, 0, tc.reads[1], fmt.Sprintf(get, "b"))
		r.send(toCache, tc.reads[0], 9, fmt.Sprintf(incr, "a"))
		r.SetThread(tc.reads[0])
		fmt.Fprint(r.Log(web, io.Discard), "oops\nunfinished")
		r.send(toA, tc.responds[0], 0, ok)
		r.send(toCache, tc.reads[1], 9, fmt.Sprintf(incr, "b"))
		r.send(toB, tc.responds[1], 0, ok)
		r.send(toCache, tc.reads[1], 9, fmt.Sprintf(incr, "c"))
		if got := served(r.Decode()); !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestATapeKeepsLostMessagesAndFileCalls(t *testing.T) {
	r := record()
	out, back := r.dial(web, cache, 1)
	r.Sent(out, fmt.Appendf(nil, incr, "a"))
	r.Reset(back)
	r.Reset(out)
	probe, _ := r.dial(clients.Next(), web, 2)
	r.send(probe, 0, 1, fmt.Sprintf(get, "health"))
	call := history.DiskCall{Call: "rename", File: "a", To: "b", Offset: 7, Bytes: 300, Error: "no"}
	r.Called(cache, call)
	r.SetOrigin(time.Millisecond)

	var loaded Tape
	path := filepath.Join(t.TempDir(), "tape")
	if err := r.Save(path); err != nil {
		t.Fatal(err)
	}
	saved, err := os.ReadFile(path)
	if err := errors.Join(err, loaded.Load(bytes.NewReader(saved))); err != nil {
		t.Fatal(err)
	}
	all := loaded.Decode()
	if m := all.Messages; len(m) != 2 || m[0].Arrived != history.Never || m[0].Sent != 3*time.Millisecond || !m[1].Reset || m[1].Request != m[0].ID {
		t.Errorf("the messages are %+v", m)
	}
	if call.Time, call.Node = 17*time.Millisecond, "cache"; !slices.Equal(all.Calls, []history.DiskCall{call}) {
		t.Errorf("the calls are %+v, want %+v", all.Calls, call)
	}
}

func TestAFullTapeForgetsItsBeginning(t *testing.T) {
	r := record()
	out, _ := r.dial(web, cache, 1)
	const count = maxSize/maxHead + 100
	data := make([]byte, 2*maxHead)
	for range count {
		r.Sent(out, data)
	}
	var first, last int64
	for e := range r.events() {
		if last = e.number; first == 0 {
			first = last
		}
	}
	if len(r.Chunks) != maxSize/chunkSize || first < 100 || last != count {
		t.Errorf("it has the messages %d to %d of %d in %d chunks", first, last, count, len(r.Chunks))
	}
}

func TestAnExcerptCountsWhatItLeavesOut(t *testing.T) {
	var all Excerpt
	for i := range 10 * nearMessages {
		all.Messages = append(all.Messages, history.Message{Sent: time.Duration(i + 1)})
	}
	kept := all.Around([]time.Duration{8 * nearMessages, 2 * nearMessages}).Messages
	if len(kept) != 4*nearMessages || kept[0].Skipped != nearMessages || kept[1].Skipped != 0 || kept[2*nearMessages].Skipped != 4*nearMessages {
		t.Errorf("it has %d messages, the first after %d others", len(kept), kept[0].Skipped)
	}
}

func TestAnExcerptHasNoSecrets(t *testing.T) {
	const password = "c0rrect-h0rse"
	r := record()
	out, _ := r.dial(clients, web, 1)
	r.send(out, 0, 1, "POST /"+password+" HTTP/1.1\r\n\r\na derived token")
	r.SetThread(1)
	fmt.Fprintln(r.Log(web, io.Discard), strings.Repeat(" ", maxShown-7), password)
	all := r.Decode()
	all.Clean(secret.Of(password).Redactor(), true)
	got := fmt.Sprint(all.Messages[0].Name, all.Messages[0].Body, string(all.Messages[0].Start), all.Output[0].Text)
	if !strings.HasPrefix(got, "POST /") || strings.Contains(got, password[:5]) || strings.Contains(got, "token") {
		t.Errorf("it has %q", got)
	}
}
