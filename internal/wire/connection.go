package wire

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"math/bits"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A request is what a segment from a client means.
type request struct {
	name  string // empty if it is not worth a fault
	alias string // the less exact name in the plans of release 965c0b0b; may be empty
	reads bool
	shape bool // its protocol is unknown
	write write
}

// A write identifies a request that may change something.
type write struct {
	name   string
	digest uint64
}

// newRequest returns a request whose text and values are some bytes.
func newRequest(name string, reads bool, content ...[]byte) request {
	r := request{name: shorten(name), reads: reads}
	if !reads {
		h := fnv.New64a()
		for _, part := range content {
			h.Write(part)
		}
		r.write = write{r.name, h.Sum64() | 1}
	}
	return r
}

// maxName is the most characters in a name, apart from a prefix and an ellipsis.
const maxName = 72

// shorten returns a name that is short, and consists of printable ASCII.
func shorten(name string) string {
	name = strings.Map(func(c rune) rune {
		if c < ' ' || c > '~' {
			return '?'
		}
		return c
	}, name)
	if len(name) > maxName {
		return name[:maxName] + "..."
	}
	return name
}

// A connection is the state of the conversation on one.
type connection struct {
	used    time.Duration
	pending Catch // the request whose response has not begun; zero if there is none
	held    bool  // by a trap

	// read is the reader of its protocol; nil until one has recognized a request.
	read    reader
	sql     session
	streams *streams // nil unless it has begun as HTTP/2
}

// A reader returns the request that a segment begins, or false if the segment is not the beginning
// of one in its protocol.
type reader func(c *connection, segment []byte) (request, bool)

var readers = []reader{readHTTP, readRedis, readPostgres, readMySQL}

// request returns the request that a segment from the client begins.
func (c *connection) request(segment []byte) request {
	if c.read != nil {
		if r, ok := c.read(c, segment); ok {
			return r
		}
	}
	for _, read := range readers { // a new connection may have the ports of an old one
		if r, ok := read(c, segment); ok {
			c.read = read
			return r
		}
	}
	if (c.read != nil || c.sql.greeted) && !isTLS(segment) {
		return request{name: continues}
	}
	return shapeOf(segment)
}

// continues is the name of a segment that continues a request, such as the body of one.
const continues = "\x00"

// response takes a segment from the server.
func (c *connection) response(segment []byte) { c.sql.mysqlResponse(segment) }

func isTLS(segment []byte) bool {
	const firstType, lastType, major = 20, 23, 3
	return len(segment) > 5 && firstType <= segment[0] && segment[0] <= lastType && segment[1] == major
}

var textCommand = regexp.MustCompile(`^([A-Z]{2,12}|[a-z]{2,12})[ \r\n]`)

// shapeOf names a message of an unknown protocol by its first word, or its first byte and size.
func shapeOf(segment []byte) request {
	size := max(16, 1<<bits.Len(uint(len(segment)-1)))
	name := fmt.Sprintf("message of up to %d bytes that starts with 0x%02x", size, segment[0])
	if word := textCommand.FindSubmatch(segment); word != nil {
		name = string(word[1])
	} else if isTLS(segment) {
		name = fmt.Sprintf("TLS record of up to %d bytes", size)
	}
	return request{name: name, shape: true}
}

var requestLine = regexp.MustCompile(`^(GET|HEAD|OPTIONS|POST|PUT|PATCH|DELETE) ([^ ?\r\n]+)\S* HTTP/1\.[01]\r\n`)

func onlyReads(method string) bool { return method == "GET" || method == "HEAD" || method == "OPTIONS" }

func readHTTP(_ *connection, segment []byte) (request, bool) {
	m := requestLine.FindSubmatch(segment)
	if m == nil {
		return request{}, false
	}
	method := string(m[1])
	r := newRequest(HTTPName(method, string(m[2])), onlyReads(method), segment)
	r.alias = shorten(method + " " + pattern(string(m[2])))
	if bytes.HasSuffix(segment, []byte("\r\n\r\n")) && !bytes.Contains(bytes.ToLower(segment), []byte("content-length: 0\r")) {
		r.write = write{} // its body is in another segment
	}
	return r, true
}

var (
	redisReads = strings.Fields(`GET MGET GETRANGE STRLEN EXISTS TTL PTTL TYPE KEYS SCAN HGET HMGET HGETALL HEXISTS HKEYS HLEN LINDEX LLEN LRANGE
		SCARD SISMEMBER SMEMBERS ZCARD ZCOUNT ZRANGE ZRANGEBYSCORE ZRANK ZSCORE XLEN XRANGE XREAD XPENDING WATCH`)
	// redisRoutine lists commands that are not about data. Their arguments may be secrets.
	redisRoutine = strings.Fields("AUTH HELLO CLIENT SELECT PING INFO COMMAND CONFIG ACL MIGRATE MULTI QUIT REPLCONF")
)

// readRedis names a pipeline after its first command that writes, or else its first.
func readRedis(_ *connection, segment []byte) (r request, ok bool) {
	for rest := segment; len(rest) > 0 && (r.name == "" || r.reads); {
		var words []string
		if words, rest = redisCommand(rest); words == nil {
			break
		}
		command, key := strings.ToUpper(words[0]), 1
		if ok = true; strings.HasPrefix(command, "EVAL") || strings.HasPrefix(command, "FCALL") {
			key = 3 // after the script and the number of keys
		}
		reads := slices.Contains(redisReads, command)
		if slices.Contains(redisRoutine, command) || reads && r.name != "" {
			continue
		}
		if key < len(words) {
			command += " " + pattern(words[key][:min(len(words[key]), 2*maxName)])
		}
		r = newRequest(command, reads, segment)
	}
	return r, ok
}

// redisCommand returns the words of the command at the start of a segment, as far as it has them,
// and what follows. The words are nil if it starts with none.
func redisCommand(segment []byte) (words []string, rest []byte) {
	number := func(marker byte) int {
		line, after, found := bytes.Cut(rest, []byte("\r\n"))
		if !found || len(line) < 2 || line[0] != marker {
			return -1
		}
		n, err := strconv.ParseUint(string(line[1:]), 10, 30)
		if rest = after; err != nil {
			return -1
		}
		return int(n)
	}
	rest = segment
	for left := number('*'); left > 0; left-- {
		size := number('$')
		if size < 0 || size+2 > len(rest) {
			return words, nil
		}
		words, rest = append(words, string(rest[:size])), rest[size+2:]
	}
	return words, rest
}
