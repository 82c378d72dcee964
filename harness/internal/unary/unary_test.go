package unary

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

// callOnce calls a server with a handler, and returns the string in its response or the error.
func callOnce(ctx context.Context, config *tls.Config, h http.HandlerFunc) string {
	server := httptest.NewUnstartedServer(h)
	defer server.Close()
	if server.EnableHTTP2 = true; config != nil {
		server.StartTLS()
	} else {
		server.Config.Protocols = new(http.Protocols)
		server.Config.Protocols.SetUnencryptedHTTP2(true)
		server.Start()
	}
	c, out := Conn{Address: server.Listener.Addr().String(), Dialer: new(net.Dialer), TLS: config}, new(wrapperspb.StringValue)
	defer c.Close()
	if err := c.Call(ctx, "/S/Call", nil, new(wrapperspb.StringValue), out); err != nil {
		return err.Error()
	}
	return out.Value
}

func TestACallHasItsSchemeAuthorityAndDeadline(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	for want, config := range map[string]*tls.Config{
		`false 127.0.0.1`: nil, `true 127.0.0.1`: {InsecureSkipVerify: true}, `true kv.test`: {InsecureSkipVerify: true, ServerName: "kv.test"},
	} {
		got := callOnce(ctx, config, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Grpc-Status", "2") // Go sets r.TLS only if the scheme is https
			w.Header().Set("Grpc-Message", fmt.Sprint(r.TLS != nil, " ", r.Host, " ", r.Header.Get("Grpc-Timeout")))
		})
		if !regexp.MustCompile(want + `:\d+ 3\d{6}m$`).MatchString(got) {
			t.Errorf("got %q, want %s and a timeout of an hour", got, want)
		}
	}
}

func TestTimeoutsAreRoundedUpToEightDigits(t *testing.T) {
	for d, want := range map[time.Duration]string{-time.Second: "1m", 1500 * time.Microsecond: "2m", 30 * time.Hour: "108001S", 1 << 62: "99999999S"} {
		if got := formatTimeout(d); got != want {
			t.Errorf("%v: got %s, want %s", d, got, want)
		}
	}
}

// An overdue context has a deadline in the past, but its timer has yet to fire.
type overdue struct{ context.Context }

func (overdue) Deadline() (time.Time, bool) { return time.Unix(1, 0), true }

func TestAStatusAfterTheDeadlineIsATimeout(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Grpc-Status", "14") }))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	c := Conn{Address: server.Listener.Addr().String(), Dialer: new(net.Dialer), TLS: &tls.Config{InsecureSkipVerify: true}}
	defer c.Close()
	for _, step := range []struct {
		ctx  context.Context
		want string
	}{{t.Context(), "gRPC UNAVAILABLE: "}, {overdue{t.Context()}, context.DeadlineExceeded.Error()}} {
		if err := c.Call(step.ctx, "/S/Call", nil, new(wrapperspb.StringValue), nil); fmt.Sprint(err) != step.want {
			t.Errorf("got %v, want %s", err, step.want)
		}
	}
}

func TestResponses(t *testing.T) {
	const message = "\x0a\x02hi"
	frame := func(flag byte, data string) string {
		return string(binary.BigEndian.AppendUint32([]byte{flag}, uint32(len(data)))) + data
	}
	var gzipped, deflated bytes.Buffer
	for _, w := range []io.WriteCloser{gzip.NewWriter(&gzipped), zlib.NewWriter(&deflated)} {
		fmt.Fprint(w, message)
		w.Close()
	}
	for _, c := range []struct{ encoding, body, status, message, want string }{
		{"", frame(0, message), "0", "", "hi"},
		{"gzip", frame(0, message), "0", "", "hi"},
		{"gzip", frame(1, gzipped.String()), "0", "", "hi"},
		{"deflate", frame(1, deflated.String()), "0", "", "hi"},
		{"zstd", frame(1, message), "0", "", "decompress the response: invalid grpc-encoding"},
		{"", frame(0, message), "", "", "the response has no gRPC status"},
		{"", frame(0, message), "14", "100% d%C3%A9j%C3%A0", "gRPC UNAVAILABLE: 100% déjà"},
		{"", "", "0", "", "the response is not one message"},
		{"", frame(0, message) + frame(0, message), "0", "", "the response is not one message"},
	} {
		got := callOnce(t.Context(), nil, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Grpc-Encoding", c.encoding)
			fmt.Fprint(w, c.body)
			w.(http.Flusher).Flush()
			w.Header().Set(http.TrailerPrefix+"Grpc-Status", c.status)
			w.Header().Set(http.TrailerPrefix+"Grpc-Message", c.message)
		})
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%+q: got %s", c, got)
		}
	}
}
