package wire

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

var toServer = Flow{netip.MustParseAddrPort("10.0.0.1:40000"), netip.MustParseAddrPort("10.0.0.2:5432")}

func newTap() *Tap {
	return NewTap(toServer.From.Addr(), []netip.AddrPort{toServer.To}, func() time.Duration { return 0 })
}

// fromServer marks a segment of a conversation as a response.
const fromServer = "<"

// converse shows a tap some segments, and returns the positions of those that it holds.
func converse(tap *Tap, segments ...string) (held []int) {
	for i, s := range segments {
		flow := toServer
		if response, ok := strings.CutPrefix(s, fromServer); ok {
			flow, s = flow.reversed(), response
		}
		if tap.See(flow, []byte(s), func() func() { return func() {} }) {
			held = append(held, i)
		}
	}
	return held
}

func postgres(kind byte, fields ...string) string {
	body := strings.Join(fields, "\x00") + "\x00"
	return string(binary.BigEndian.AppendUint32([]byte{kind}, uint32(len(body)+4))) + body
}

func mysql(sequence byte, body string) string {
	return string(binary.LittleEndian.AppendUint32(nil, uint32(len(body))|uint32(sequence)<<24)) + body
}

func redis(words ...string) string {
	s := fmt.Sprintf("*%d\r\n", len(words))
	for _, w := range words {
		s += fmt.Sprintf("$%d\r\n%s\r\n", len(w), w)
	}
	return s
}

var mysqlGreeting = fromServer + mysql(0, "\x0a8.4.0\x00")

// conversations holds segments, and the names of their requests. That of a read ends in " (reads)".
var conversations = map[string]struct{ segments, names []string }{
	"a transaction in PostgreSQL": {
		[]string{
			postgres('Q', "BEGIN"), postgres('Q', "SELECT * FROM t\n  WHERE id IN (1, 2.5, 'hush') -- hush"),
			postgres('Q', "INSERT INTO t2 VALUES (1, 'it''s hush'), (2, $$hush$$)"), postgres('Q', "COMMIT"),
		},
		[]string{"COMMIT of INSERT INTO t2 VALUES (?), (?", "INSERT INTO t2 VALUES (?), (?", "SELECT * FROM t WHERE id IN (?) (reads)"},
	},
	"a prepared statement in PostgreSQL": {
		[]string{postgres('p', "hush"), postgres('P', "s1", "UPDATE t SET a = $1", ""), postgres('B', "", "s1", "hush") + postgres('E', "")},
		[]string{"UPDATE t SET a = ?"},
	},
	"a query that locks": {[]string{postgres('Q', "SELECT 1 FOR UPDATE")}, []string{"SELECT ? FOR UPDATE"}},
	"MySQL": {
		[]string{
			mysqlGreeting, mysql(1, "root\x00hush"), mysql(0, "\x03\x00\x01"+`DELETE FROM t WHERE a = "hush"`),
			mysql(0, "\x16SELECT a FROM t WHERE b = ?"), fromServer + mysql(1, "\x00\x07\x00\x00\x00\x01\x00"), mysql(0, "\x17\x07\x00\x00\x00hush"),
		},
		[]string{"DELETE FROM t WHERE a = ?", "SELECT a FROM t WHERE b = ? (reads)"},
	},
	"Redis": {
		[]string{redis("AUTH", "hush"), redis("get", "user:17"), redis("MULTI") + redis("GET", "a") + redis("SET", "user:3:name", "hush"), redis("EVAL", "hush", "1", "lock")},
		[]string{"EVAL lock", "GET user:# (reads)", "SET user:#:name"},
	},
	"HTTP": {
		[]string{"POST /v1/orders/17/pay?token=hush HTTP/1.1\r\nContent-Length: 4\r\n\r\n", "hush", "GET /u/3f2a-9c HTTP/1.1\r\n\r\n"},
		[]string{"GET /u/# (reads)", "POST /v1/orders/#/pay"},
	},
	"other protocols": {
		[]string{"PUB orders hush\r\n", "\x01\x02hush", "\x17\x03\x03" + strings.Repeat("x", 40)},
		[]string{"PUB", "TLS record of up to 64 bytes", "message of up to 16 bytes that starts with 0x01"},
	},
}

func TestRequestsAreNamedWithoutTheirValues(t *testing.T) {
	for name, c := range conversations {
		tap := newTap()
		converse(tap, c.segments...)
		var got []string
		for _, r := range tap.Requests() {
			if got = append(got, r.Name); r.Reads {
				got[len(got)-1] += " (reads)"
			}
		}
		if !slices.Equal(got, c.names) {
			t.Errorf("%s: got %q, want %q", name, got, c.names)
		}
	}
}

func TestATrapCatchesOneMessage(t *testing.T) {
	insert := postgres('Q', "INSERT INTO t VALUES (1)")
	segments := []string{insert, "<done", postgres('Q', "COMMIT"), "<done", "<more", insert, "<done"}
	for want, f := range map[int]Filter{
		0: {}, 1: {Response: true}, 3: {Response: true, Prefix: "COMMIT"}, 5: {Prefix: "INSERT", Nth: 2},
		2: {Skip: map[string]time.Duration{"INSERT INTO t VALUES (?)": time.Second}},
	} {
		tap := newTap()
		trap := tap.Trap(f)
		if got := converse(tap, segments...); !slices.Equal(got, []int{want}) || !trap.Holds() {
			t.Errorf("%+v holds the segments %v, want %d", f, got, want)
		}
		if c := trap.Catch(); c.Write != "INSERT INTO t VALUES (?)" || tap.Sent(c.Digest) != 2 {
			t.Errorf("%+v caught %+v, which was sent %d times", f, c, tap.Sent(c.Digest))
		}
		if trap.Release(); trap.Holds() {
			t.Errorf("%+v still holds its message", f)
		}
	}
}

func TestDamagedSegmentsGetShortNames(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, name := range slices.Sorted(maps.Keys(conversations)) {
		tap := newTap()
		for range 3000 {
			for _, s := range conversations[name].segments {
				damaged := []byte(s[:1+r.IntN(len(s))])
				damaged[r.IntN(len(damaged))] ^= byte(r.IntN(2) * r.IntN(256))
				converse(tap, s, string(damaged))
			}
		}
		all := tap.Requests()
		for _, request := range all {
			if len(all) > maxNames || len(request.Name) > 2*maxName || strings.ContainsFunc(request.Name, func(c rune) bool { return c < ' ' || c > '~' }) {
				t.Fatalf("%s: %q is one of %d names", name, request.Name, len(all))
			}
		}
	}
}
