package objectstore

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"rift/internal/base/bubble"
	"rift/internal/objectstore/control"
)

// A faulty is a server with its controls.
type faulty struct {
	*testing.T
	control.Client
	server *Server
	url    string
}

func newFaulty(t *testing.T) faulty {
	s := New([]string{"data"}, "")
	api, controls := httptest.NewServer(s), httptest.NewServer(s.Controls())
	t.Cleanup(api.Close)
	t.Cleanup(controls.Close)
	return faulty{t, control.Client{Address: netip.MustParseAddrPort(controls.Listener.Addr().String())}, s, api.URL + "/data/"}
}

// send makes one attempt, and returns its status, the content of an object, or "broken".
func (f faulty) send(method, key, body string) string {
	request := must(http.NewRequest(method, f.url+key, strings.NewReader(body)))
	request.Header.Set(ifMatch, "*")
	if body == "old" || method == http.MethodGet {
		request.Header = make(http.Header)
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return "broken"
	}
	defer response.Body.Close()
	switch content, err := io.ReadAll(response.Body); {
	case err != nil:
		return "broken"
	case method == http.MethodGet && response.StatusCode == http.StatusOK:
		return string(content)
	}
	return fmt.Sprint(response.StatusCode)
}

// arm returns when a rule is waiting. It takes a step once that has caught a request.
func (f faulty) arm(failure control.Failure, prefix string, step func(context.Context, int) (control.Outcome, error)) {
	var steps sync.WaitGroup
	f.Cleanup(steps.Wait)
	steps.Go(func() {
		must(f.Catch(context.Background(), control.Rule{ID: 1, Failure: failure, Prefix: prefix, Callers: []netip.Addr{f.Address.Addr()}}))
		must(step(context.Background(), 1))
	})
	for armed := false; !armed; runtime.Gosched() {
		f.server.mu.Lock()
		armed = len(f.server.rules) > 0
		f.server.mu.Unlock()
	}
}

func TestEachFailureHasItsEffect(t *testing.T) {
	// The first attempt, a read, two retries, another write, and a read after the fault's end.
	for failure, want := range map[control.Failure]string{
		{Mode: control.Before, Status: 503, Times: 1}:                  "[503 old 200 200 200 later] 1 0",
		{Mode: control.Before, Status: 500, Times: control.Persistent}: "[500 old 500 500 500 old] 3 0",
		{Mode: control.After, Status: 500, Times: 2}:                   "[500 new 500 200 200 later] 2 2",
		{Mode: control.Lost, Times: 1}:                                 "[broken new 200 200 200 later] 1 1",
		{Mode: control.Conflict, Status: 409, Times: 1}:                "[409 old 200 200 200 later] 1 0",
		{Mode: control.Late, Times: 1}:                                 "[broken old 200 200 200 new] 1 1",
	} {
		f := newFaulty(t)
		f.send("PUT", "wal-1", "old")
		f.arm(failure, "PUT /data/wal", f.Inject)
		expect(t, f.send("PUT", "index-1", "old"), 200)
		put := func(content string) string { return f.send("PUT", "wal-1", content) }
		got := []string{put("new"), f.send("GET", "wal-1", ""), put("new"), put("new"), put("later")}
		outcome := must(f.End(t.Context(), 1))
		expect(t, fmt.Sprint(append(got, f.send("GET", "wal-1", "")), outcome.Failed, outcome.Applied), want)
	}
}

func TestAShortPageLeavesKeysForTheNext(t *testing.T) {
	f := newFaulty(t)
	keys := func(query string) string {
		return fmt.Sprint(regexp.MustCompile(`k\d|true|false`).FindAllString(f.send("GET", query, ""), -1))
	}
	for _, key := range []string{"k1", "k2", "k3", "k4"} {
		f.send("PUT", key, "old")
	}
	f.arm(control.Failure{Mode: control.Short, Times: 1}, "", f.Inject)
	expect(t, []string{f.send("GET", "k1", ""), keys("?prefix=k1"), keys(""), keys("?marker=k2")}, "[old [k1 false k1] [true k1 k2] [k2 false k3 k4]]")
	expect(t, must(f.End(t.Context(), 1)).Failed, 1)
	expect(t, must(f.Report(t.Context())).Tried["GET /data/"]["a short page"], "[1]")
}

func TestAnErrorInsideA200ChangesNothing(t *testing.T) {
	const parts = `<C><Part><PartNumber>1</PartNumber><ETag>149603e6c03516362a8da23f624db945</ETag></Part></C>`
	for _, c := range []struct{ request, body, header, before, after string }{
		{"PUT /data/new", "", "X-Amz-Copy-Source: data/k", "404 old", "old old"},
		{"POST /data/new?uploadId=000000000001", parts, "", "404 old", "old old"},
		{"POST /data?delete", "<D><Object><Key>k</Key></Object></D>", "", "404 old", "404 404"},
	} {
		f := newFaulty(t)
		f.arm(control.Failure{Mode: control.Embedded, Times: 1}, "", f.Inject)
		for _, step := range [][2]string{{"PUT", "k"}, {"POST", "new?uploads"}, {"PUT", "new?uploadId=000000000001&partNumber=1"}} {
			expect(t, f.send(step[0], step[1], "old"), 200)
		}
		for attempt, want := range []string{c.before, c.after} {
			got := exchange(f.server, c.request, c.body, c.header)
			expect(t, []bool{strings.HasPrefix(got, "200"), strings.Contains(got, "<Code>InternalError")}, []bool{true, attempt == 0})
			expect(t, f.send("GET", "new", "")+" "+f.send("GET", "k", ""), want)
		}
	}
}

func TestTheReportHasWhatEachRequestLacks(t *testing.T) {
	f := newFaulty(t)
	f.send("PUT", "k1", "old")
	f.arm(control.Failure{Mode: control.Lost, Times: 1}, "", f.Inject)
	expect(t, []string{f.send("GET", "k1", ""), f.send("PUT", "k1?tagging", "x"), f.send("GET", "k1", "")}, "[broken 501 old]")
	must(f.End(t.Context(), 1))
	expect(t, must(f.Report(t.Context())), `{map[GET /data/#:map[a lost response:[1] an error at every attempt:[]]] [the parameter tagging in "PUT /data/#"]}`)
}

func TestARequestPassesIfItsFaultIsNotInjected(t *testing.T) {
	f := newFaulty(t)
	f.arm(control.Failure{Mode: control.Late, Times: 1}, "", f.End)
	expect(t, []string{f.send("PUT", "k", "old"), f.send("GET", "k", "")}, "[200 old]")
}

func TestAnIncompleteUploadStoresNothing(t *testing.T) {
	f := newFaulty(t)
	f.server.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("PUT", "/data/k", iotest.TimeoutReader(strings.NewReader("half"))))
	expect(t, f.send("GET", "k", ""), 404)
}

func TestAPersistentFailureCountsOnlyIfItOutlastsTheRetries(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := rule{Rule: control.Rule{Failure: control.Failure{Mode: control.Before, Status: 503, Times: control.Persistent}}}
		for range 3 {
			new(Server).fail(&f, &request{Request: new(http.Request)})
			time.Sleep(time.Second)
		}
		expect(t, f.ranItsCourse(), false)
		time.Sleep(6 * time.Second)
		expect(t, f.ranItsCourse(), false)
		time.Sleep(3 * time.Second)
		expect(t, f.ranItsCourse(), true)
	})
}

func TestAnErrorAtEveryAttemptHitsRetriesHoweverTheyDiffer(t *testing.T) {
	for _, failure := range []control.Failure{control.Common[0], control.BeforeCrashes[0], control.BeforeCrashes[2]} {
		bubble.Test(t, func(t *testing.T) {
			s, node := New([]string{"data"}, ""), netip.MustParseAddr("192.0.2.1")
			send := func(method, key string) int {
				r := httptest.NewRequest(method, "/data/"+key, strings.NewReader(""))
				r.Header.Set("Content-Length", "0")
				return s.serve(must(readRequest(r))).status
			}
			failure.Status = 503
			go func() {
				s.mu.Lock()
				defer s.mu.Unlock()
				s.catch(t.Context(), control.Rule{Failure: failure, Callers: []netip.Addr{node}})
				s.inject(t.Context(), control.Rule{})
			}()
			time.Sleep(time.Second)
			// Several operations retry at once, so no number of failures proves that one gave up.
			for attempt := range 2 * control.Persistent {
				expect(t, send("PUT", fmt.Sprint("seg-", attempt)), 503)
				time.Sleep(500 * time.Millisecond / time.Duration(1+attempt%2))
				expect(t, s.rules[0].ranItsCourse(), false)
			}
			expect(t, []int{send("PUT", "manifest"), send("GET", "seg-1")}, "[200 404]")
			other := &request{name: s.rules[0].first.name, caller: node.Next()}
			expect(t, s.rules[0].refuses(other), false)
			time.Sleep(5 * time.Second)
			s.end(t.Context(), control.Rule{})
			expect(t, s.report(t.Context(), control.Rule{}).Tried[other.name][failure.String()], "[0]")
			expect(t, send("PUT", "seg-99"), 200)
		})
	}
}

func TestOneNodeGoesOnWhileTheOthersWaitToRetry(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		for nodes, want := range map[int]string{1: "[true]", 2: "[true false]", 3: "[true true false]"} {
			s := New([]string{"data"}, "")
			var writes []*request
			for i := range byte(nodes) {
				writes = append(writes, &request{Request: httptest.NewRequest("PUT", "/data/k", nil), name: "PUT", caller: netip.AddrFrom4([4]byte{3: i})})
				s.note(writes[i], control.Traits{Writes: true})
			}
			var caught []bool
			for _, r := range writes {
				caught = append(caught, !s.isLastUndisturbed(r))
				s.rules = append(s.rules, &rule{outcome: control.Outcome{Caller: r.caller}})
			}
			expect(t, caught, want)
		}
	})
}

func TestNoLaterWriteRepairsAFailureBeforeTheCrash(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := New([]string{"data"}, "")
		life, kill := context.WithCancel(t.Context())
		node := "192.0.2.1:1"
		send := func(method, key string) int {
			r := httptest.NewRequestWithContext(life, method, "/data/"+key, strings.NewReader(""))
			r.RemoteAddr = node
			r.Header.Set("Content-Length", "0")
			r.Header.Set("Amz-Sdk-Request", "attempt=1; max=1")
			return s.serve(must(readRequest(r))).status
		}
		go func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			r := control.Rule{Failure: control.BeforeCrashes[0], Callers: []netip.Addr{netip.MustParseAddr("192.0.2.1")}}
			r.Status = 503
			for _, step := range []func(context.Context, control.Rule) control.Outcome{s.catch, s.inject, s.settle, s.end} {
				step(t.Context(), r)
			}
			kill()
		}()
		time.Sleep(time.Second)
		expect(t, []int{send("PUT", "snap-1"), send("PUT", "manifest"), send("PUT", "snap-2")}, "[503 200 503]")
		node = "192.0.2.2:1"
		expect(t, []int{send("PUT", "snap-2"), send("GET", "snap-2")}, "[0 404]")
	})
}
