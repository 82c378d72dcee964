package wire

import (
	"bytes"
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/test/bufconn"
)

// describe passes a segment that begins with ">" or "<" to a conversation, and returns its messages
// as text.
func describe(c *Conversation, segment string, size int) string {
	read := c.Request
	if segment[0] == '<' {
		read = c.Response
	}
	var all []string
	for _, m := range read(Segment{[]byte(segment[1:]), max(size, len(segment)-1)}) {
		text := strings.TrimSpace(m.Name + " " + m.Body)
		for i, set := range []bool{m.Continues, m.Failed, m.InTransaction} {
			if set {
				text += []string{"[continues]", "[failed]", "[transaction]"}[i]
			}
		}
		all = append(all, text)
	}
	return strings.Join(all, "|")
}

// transcripts has segments, each with what it must be described as.
var transcripts = map[string][][2]string{
	"HTTP/1": {
		{">POST /pay?x=1 HTTP/1.1\r\nAuthorization: Bearer token\r\n\r\n", "POST /pay x=1"},
		{`>{"n":2}`, `{"n":2}[continues]`},
		{"<HTTP/1.1 500 Oops\r\nSet-Cookie: token\r\n\r\nsorry", "500 Oops sorry[failed]"},
	},
	"Redis": {
		{">*2\r\n$4\r\nAUTH\r\n$5\r\ntoken\r\n*3\r\n$6\r\nINCRBY\r\n$1\r\nk\r\n$2\r\n28\r\n", "AUTH; INCRBY k 28"},
		{"<:59\r\n", "59"},
		{"<-ERR no\r\n", "ERR no[failed]"},
		{"<$-1\r\n", "nil"},
	},
	"PostgreSQL": {
		{">\x00\x00\x00\x08\x04\xd2\x16\x2f", "login"},
		{"<N", "login"},
		{">" + postgres('p', "token"), "login"},
		{">" + postgres('Q', "UPDATE t\n  SET n = 1"), "UPDATE t SET n = 1"},
		{"<" + postgres('C', "UPDATE 1") + postgres('Z', "T"), "UPDATE 1[transaction]"},
		{">" + postgres('P', "s\x00SELECT $1, $2\x00\x00"), "prepare SELECT $1, $2"},
		{">" + postgres('B', "\x00s\x00\x00\x00\x00\x02\x00\x00\x00\x017\xff\xff\xff\xff"), "SELECT $1, $2 $1 = 7, $2 = NULL"},
		{"<" + postgres('D', "a long row")[:8], "[continues]"},
		{"<ong row\x00" + postgres('E', "SERROR\x00Mdeadlock\x00") + postgres('Z', "I"), "error: deadlock[failed]"},
	},
	"MySQL": {
		{"<" + mysql(0, "\x0a8.0.1\x00"), "greeting"},
		{">" + mysql(1, "root\x00token"), "login"},
		{">" + mysql(0, "\x16DELETE FROM t"), "prepare DELETE FROM t"},
		{"<" + mysql(1, "\x00\x07\x00\x00\x00"), "prepared"},
		{">" + mysql(0, "\x17\x07\x00\x00\x00"), "DELETE FROM t"},
		{"<" + mysql(1, "\x00\x01\x00\x03\x00"), "OK[transaction]"},
		{"<" + mysql(1, "\xff\xbd\x04#40001Deadlock"), "error: Deadlock[failed]"},
	},
	"unknown": {{">put k 1\n", "put k 1"}, {"<\x00\x01\x02", ""}},
	"TLS":     {{">\x16\x03\x01\x00\x05hello", ""}, {">GET / HTTP/1.1\r\n\r\n", ""}},
}

func TestConversations(t *testing.T) {
	for name, segments := range transcripts {
		var c Conversation
		for _, s := range segments {
			if got := describe(&c, s[0], 0); got != s[1] {
				t.Errorf("%s: %q is described as %q, want %q", name, s[0], got, s[1])
			}
		}
	}
}

// overheard is a connection that notes its segments.
type overheard struct {
	net.Conn
	mu       sync.Mutex
	segments []string
}

func (o *overheard) note(direction string, b []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.segments = append(o.segments, direction+string(b))
}

func (o *overheard) Write(b []byte) (int, error) {
	o.note(">", b)
	return o.Conn.Write(b)
}

func (o *overheard) Read(b []byte) (int, error) {
	n, err := o.Conn.Read(b)
	o.note("<", b[:n])
	return n, err
}

func TestGRPC(t *testing.T) {
	listener, server, conn := bufconn.Listen(1<<16), grpc.NewServer(), new(overheard)
	grpc_health_v1.RegisterHealthServer(server, health.NewServer())
	go server.Serve(listener)
	defer server.Stop()
	client, err := grpc.NewClient("passthrough:///server", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (_ net.Conn, err error) {
			conn.Conn, err = listener.DialContext(ctx)
			return conn, err
		}))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for _, service := range []string{"", "missing"} { // the second has its path only as an index
		_, _ = grpc_health_v1.NewHealthClient(client).Check(t.Context(), &grpc_health_v1.HealthCheckRequest{Service: service})
	}
	conn.mu.Lock()
	defer conn.mu.Unlock()
	var c Conversation
	var got []string
	for _, s := range conn.segments {
		got = append(got, strings.Split(describe(&c, s, 0), "|")...)
	}
	got = slices.DeleteFunc(got, func(text string) bool { return text == "" || text == "[continues]" })
	const call = "gRPC /grpc.health.v1.Health/Check"
	if want := []string{call, "200 OK", "gRPC OK[continues]", call, "gRPC NotFound: unknown service[failed]"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// http2Requests returns a function that returns the frames of one more request on a connection.
func http2Requests() func(stream uint32, body string) string {
	var block, out bytes.Buffer
	headers, framer := hpack.NewEncoder(&block), http2.NewFramer(&out, nil)
	return func(stream uint32, body string) string {
		block.Reset()
		out.Reset()
		_ = headers.WriteField(hpack.HeaderField{Name: ":method", Value: "PUT"})
		_ = headers.WriteField(hpack.HeaderField{Name: ":path", Value: "/k"})
		_ = framer.WriteHeaders(http2.HeadersFrameParam{StreamID: stream, BlockFragment: block.Bytes(), EndHeaders: true})
		_ = framer.WriteData(stream, true, []byte(body))
		return out.String()
	}
}

func TestHTTP2SurvivesOnlyTheLossOfData(t *testing.T) {
	var c Conversation
	request := http2Requests()
	first, long, two := http2.ClientPreface+request(1, "a"), request(3, strings.Repeat("b", 100)), request(5, "c")+request(7, "d")
	for i, s := range []struct {
		head string
		size int
		want string
	}{
		{first[:len(http2.ClientPreface)+10], 0, ""},
		{first[len(http2.ClientPreface)+10:], 0, "PUT /k|a[continues]"},
		{long[:len(long)-98], len(long), "PUT /k|bb[continues]"},
		{two[:len(two)/2], len(two), "PUT /k|c[continues]"},
		{request(9, "e"), 0, ""}, // its headers may depend on those that were cut off
	} {
		if got := describe(&c, ">"+s.head, s.size); got != s.want {
			t.Errorf("segment %d is described as %q, want %q", i, got, s.want)
		}
	}
}

func FuzzConversation(f *testing.F) {
	for _, segments := range transcripts {
		for _, s := range segments[1:] {
			f.Add(segments[0][0], s[0], uint16(0))
		}
	}
	f.Add(">"+http2.ClientPreface, ">"+http2Requests()(1, "a"), uint16(100))
	f.Fuzz(func(t *testing.T, first, second string, size uint16) {
		var c Conversation
		for _, s := range []string{first, second, second} {
			if len(s) < 2 {
				continue
			}
			if got := describe(&c, s, int(size)); !utf8.ValidString(got) {
				t.Errorf("%q is described as %q", s, got)
			}
		}
	})
}
