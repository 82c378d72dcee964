package wire

import (
	"bytes"
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc/codes"
)

var http2Preface = []byte(http2.ClientPreface)

// Sizes in HTTP/2, in bytes.
const (
	frameHeader  = 9
	firstTable   = 4096    // of compressed headers
	largestTable = 1 << 20 // likewise
	largestFrame = 1 << 16 // other than data
)

// multiplexed is HTTP/2, which includes gRPC.
type multiplexed struct{ client, server *frames }

func newHTTP2() protocol { return multiplexed{newFrames(), newFrames()} }

func isHTTP2(p protocol) bool {
	_, ok := p.(multiplexed)
	return ok
}

// isSettings reports whether a segment begins with the first frame of an HTTP/2 server.
func isSettings(head []byte) bool {
	const setting = 6 // bytes
	h, err := http2.ReadFrameHeader(bytes.NewReader(head))
	return err == nil && h.Type == http2.FrameSettings && h.Flags == 0 && h.StreamID == 0 &&
		h.Length%setting == 0 && frameHeader+int(h.Length) <= len(head)
}

func (m multiplexed) request(s Segment) []Message {
	if head, first := bytes.CutPrefix(s.Head, http2Preface); first {
		s = Segment{head, s.Size - len(http2Preface)}
	}
	return m.client.read(s)
}

func (m multiplexed) response(s Segment) []Message { return m.server.read(s) }

// frames reads one direction of a connection.
type frames struct {
	unread bytes.Buffer // begins with a frame
	framer *http2.Framer
	skip   int  // bytes of a data frame that are still to come
	lost   bool // it no longer knows where frames begin, or what compressed headers mean

	headers *hpack.Decoder
	block   []byte // of headers, until its last frame
	// onHeaders, if not nil, gets each block of headers.
	onHeaders func(stream uint32, header map[string]string)
}

func newFrames() *frames {
	f := &frames{headers: hpack.NewDecoder(firstTable, nil)}
	f.headers.SetAllowedMaxDynamicTableSize(largestTable)
	f.headers.SetMaxStringLength(largestFrame)
	f.framer = http2.NewFramer(nil, &f.unread)
	return f
}

// read returns a message for each frame of a stream that a segment completes. Of a data frame, the
// beginning is enough.
func (f *frames) read(s Segment) (all []Message) {
	if f.lost {
		return []Message{{}}
	}
	skipped := min(f.skip, len(s.Head))
	f.skip -= skipped
	f.unread.Write(s.Head[skipped:])
	for !f.lost {
		h, err := http2.ReadFrameHeader(bytes.NewReader(f.unread.Bytes()))
		size := frameHeader + int(h.Length)
		if err == nil && h.Type == http2.FrameData {
			data := f.unread.Next(size)
			f.skip = size - len(data)
			all = append(all, Message{Stream: h.StreamID, Body: text(data[frameHeader:]), Continues: true})
			continue
		}
		if f.lost = size > largestFrame; err != nil || f.lost || f.unread.Len() < size {
			break
		}
		if m, ok := f.next(); ok {
			all = append(all, m)
		}
	}
	if f.skip -= s.Size - len(s.Head); f.skip < 0 || f.lost { // more than data has been cut off
		f.lost = true
		f.unread.Reset()
	}
	return all
}

// next reads a complete frame, and reports whether it is of interest.
func (f *frames) next() (m Message, ok bool) {
	frame, err := f.framer.ReadFrame()
	switch frame := frame.(type) {
	case *http2.RSTStreamFrame:
		return Message{Name: "stream reset: " + frame.ErrCode.String(), Stream: frame.StreamID, Continues: true, Failed: frame.ErrCode != http2.ErrCodeNo}, true
	case *http2.GoAwayFrame:
		return Message{Name: "GOAWAY: " + frame.ErrCode.String(), Failed: frame.ErrCode != http2.ErrCodeNo}, true
	case headerFrame:
		if f.block = append(f.block, frame.HeaderBlockFragment()...); !frame.HeadersEnded() {
			f.lost = len(f.block) > largestTable
			return m, false
		}
		fields, err := f.headers.DecodeFull(f.block)
		f.block, f.lost = nil, err != nil
		header := make(map[string]string)
		for _, field := range fields {
			header[field.Name] = oneLine([]byte(field.Value))
		}
		m = describeHeaders(header)
		if m.Stream = frame.Header().StreamID; f.onHeaders != nil {
			f.onHeaders(m.Stream, header)
		}
		return m, !f.lost
	}
	f.lost = err != nil
	return m, false
}

// A headerFrame has a part of a block of headers.
type headerFrame interface {
	http2.Frame
	HeaderBlockFragment() []byte
	HeadersEnded() bool
}

const grpcPrefix = "gRPC "

func isGRPC(header map[string]string) bool {
	return strings.HasPrefix(header["content-type"], "application/grpc")
}

// describeHeaders describes the headers of a request or a response, or the trailers of either.
func describeHeaders(header map[string]string) Message {
	path, query, _ := strings.Cut(header[":path"], "?")
	status, _ := strconv.Atoi(header[":status"])
	code, err := strconv.ParseUint(header["grpc-status"], 10, 32)
	switch {
	case path != "" && isGRPC(header):
		return Message{Name: grpcPrefix + path}
	case path != "":
		return Message{Name: header[":method"] + " " + path, Body: query}
	case err == nil:
		why, _ := url.PathUnescape(header["grpc-message"])
		name := grpcPrefix + codes.Code(code).String() + ": " + oneLine([]byte(cmp.Or(why, header["grpc-message"])))
		return Message{Name: strings.TrimSuffix(name, ": "), Continues: status == 0, Failed: code != 0}
	case status != 0:
		return Message{Name: strings.TrimSpace(header[":status"] + " " + http.StatusText(status)), Failed: status >= http.StatusInternalServerError}
	}
	return Message{Continues: true}
}
