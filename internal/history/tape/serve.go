package tape

import (
	"slices"
	"time"
)

// This file finds out which request a node was serving when it sent a message or logged a line.
//
// If each thread of a node reads a request, responds to it, and only then reads the next, what the
// thread does in between belongs to that request. Of any other node, the tape shows that only while
// it has a single request.

// servers has the state of each node, by its name.
type servers map[string]*server

func (all servers) of(node string) *server {
	if all[node] == nil {
		all[node] = &server{reads: make(map[int][]reading)}
	}
	return all[node]
}

// A server is a node that gets requests.
type server struct {
	requests []*message        // in the order of their arrival
	reads    map[int][]reading // by thread, in order

	threaded bool       // each thread serves one request at a time
	open     []*message // of the requests, as of the last call of only
}

// A reading is a request that a thread has read.
type reading struct {
	at      time.Duration
	request *message
}

func (s *server) receive(request *message) { s.requests = append(s.requests, request) }

func (s *server) read(request *message, e event) {
	earlier := s.reads[e.thread]
	if n := len(earlier); n > 0 && earlier[n-1].request.done > e.time {
		earlier[n-1].request.interleaved = true
	}
	request.reader, s.reads[e.thread] = e.thread, append(earlier, reading{e.time, request})
}

// attribute sets Serves in the requests and the log lines, which are in the order of time.
func (all servers) attribute(messages []*message, lines []line) {
	for _, s := range all {
		s.threaded = len(s.reads) > 0 && !slices.ContainsFunc(s.requests, func(m *message) bool {
			return m.responder != 0 && (m.responder != m.reader || m.interleaved)
		})
	}
	for _, m := range messages {
		switch s := all.of(m.From); {
		case !m.isRequest():
		case s.threaded:
			m.Serves = s.onThread(m.sender, m.Sent)
		default:
			m.Serves = s.only(m.Sent)
		}
	}
	for i, l := range lines {
		if s := all.of(l.Node); s.threaded {
			lines[i].Serves = s.onThread(l.thread, l.Time)
		}
	}
}

// onThread returns the ID of the request that a thread was serving at some time, or 0.
func (s *server) onThread(thread int, at time.Duration) int {
	reads := s.reads[thread]
	n, _ := slices.BinarySearchFunc(reads, at, func(r reading, at time.Duration) int {
		if r.at <= at {
			return -1
		}
		return 1
	})
	if n == 0 || reads[n-1].request.done < at {
		return 0
	}
	return reads[n-1].request.ID
}

// only returns the ID of the node's only open request at some time, or 0. The time must not
// decrease from call to call.
func (s *server) only(at time.Duration) int {
	for len(s.requests) > 0 && s.requests[0].Arrived <= at {
		s.open, s.requests = append(s.open, s.requests[0]), s.requests[1:]
	}
	if s.open = slices.DeleteFunc(s.open, func(m *message) bool { return m.done < at }); len(s.open) != 1 {
		return 0
	}
	return s.open[0].ID
}
