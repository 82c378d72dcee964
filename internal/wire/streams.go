package wire

import (
	"maps"
	"strings"
)

// streams follows the requests on an HTTP/2 connection for a [Tap].
type streams struct {
	multiplexed
	open map[uint32]*stream
}

// A stream is one request, or a series of messages to one method.
type stream struct {
	request
	messages int
	pending  Catch // zero unless a response is due
}

// maxStreams is how many streams of a connection are remembered.
const maxStreams = 1 << 10

func newStreams() *streams {
	s := &streams{multiplexed{newFrames(), newFrames()}, make(map[uint32]*stream)}
	s.client.onHeaders = func(id uint32, header map[string]string) {
		path, _, _ := strings.Cut(header[":path"], "?")
		r := request{name: HTTPName(header[":method"], path), reads: onlyReads(header[":method"])}
		if isGRPC(header) {
			r.name = shorten(grpcPrefix + path)
		}
		if len(s.open) >= maxStreams {
			maps.DeleteFunc(s.open, func(_ uint32, old *stream) bool { return old.messages <= 1 })
		}
		if path != "" && len(s.open) < maxStreams {
			s.open[id] = &stream{request: r}
		}
	}
	return s
}

func (s *streams) readable() bool { return s != nil && !s.client.lost && !s.server.lost }

// requests passes each request that a segment from the client begins to note, and returns the
// results. Each further message of a stream counts as a request.
func (s *streams) requests(segment []byte, note func(request) Catch) (all []Catch) {
	for _, m := range s.request(Segment{segment, len(segment)}) {
		own := s.open[m.Stream]
		if own == nil || m.Continues && m.Name != "" { // that is a reset
			continue
		}
		if m.Continues {
			own.messages++
		}
		if !m.Continues || own.messages > 1 && own.pending.Name == "" {
			own.alias = shapeOf(segment).name
			own.pending = note(own.request)
			all = append(all, own.pending)
		}
	}
	return all
}

// responses returns the requests whose responses a segment from the server begins.
func (s *streams) responses(segment []byte) (all []Catch) {
	for _, m := range s.response(Segment{segment, len(segment)}) {
		if own := s.open[m.Stream]; own != nil {
			all, own.pending = append(all, own.pending), Catch{}
		}
	}
	return all
}
