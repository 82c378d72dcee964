package wire

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A Segment is what one end of a connection has sent at once.
type Segment struct {
	Head []byte // its first bytes, or all
	Size int
}

// A Message describes a request or a response, or a part of one.
type Message struct {
	// Name is an SQL statement, a Redis command, a method with its path, or the status of a
	// response. It is empty if the protocol is unknown, and never has the data of a login.
	Name string
	// Body is what else the message has, as far as that is text. It may have credentials.
	Body string
	// Stream is the number of its stream in HTTP/2, and 0 in other protocols.
	Stream uint32
	// Continues means that it adds to an earlier message. A Name replaces the earlier one.
	Continues bool
	Failed    bool // the response reports an error
	// InTransaction means that a transaction is open after the response.
	InTransaction bool
}

// A Conversation describes the messages on one TCP connection for people. Unlike a [Tap], it keeps
// their values. It must get the segments of each direction in order, and can read HTTP/2 only if it
// gets all of them. The zero value is ready for use.
type Conversation struct {
	protocol protocol // nil until one has been recognized
}

// A protocol describes the segments of a connection.
type protocol interface {
	request(Segment) []Message
	response(Segment) []Message
}

// Request returns the messages in a segment from the client. There are none if the segment only
// maintains the connection.
func (c *Conversation) Request(s Segment) []Message {
	if c.protocol == nil {
		c.protocol = recognize(s.Head)
	}
	if c.protocol == nil || isTLS(s.Head) && !isHTTP2(c.protocol) {
		return c.unknown(s)
	}
	return c.protocol.request(s)
}

// Response is like Request, for a segment from the server.
func (c *Conversation) Response(s Segment) []Message {
	if c.protocol == nil {
		var server session
		if server.mysqlResponse(s.Head); server.greeted {
			c.protocol = new(mysqlProtocol)
			return []Message{{Name: "greeting"}}
		}
		if isSettings(s.Head) { // a server need not wait for the client's preface
			c.protocol = newHTTP2()
		}
	}
	if c.protocol == nil {
		return c.unknown(s)
	}
	return c.protocol.response(s)
}

// unknown describes a segment that cannot be decoded.
func (c *Conversation) unknown(s Segment) []Message {
	if isTLS(s.Head) {
		c.protocol = encrypted{}
		return c.protocol.request(s)
	}
	return []Message{{Body: text(s.Head)}}
}

// recognize returns the protocol in which a segment begins a request, or nil.
func recognize(head []byte) protocol {
	switch words, _ := redisCommand(head); {
	case bytes.HasPrefix(head, http2Preface):
		return newHTTP2()
	case requestLine.Match(head):
		return http1Protocol{}
	case words != nil:
		return redisProtocol{}
	case isPostgres(head):
		return new(postgresProtocol)
	}
	return nil
}

// text returns bytes as a string if they are printable, and else "".
func text(b []byte) string {
	for n := 1; n < utf8.UTFMax && len(b) > 0 && !utf8.Valid(b); n++ { // they may end within a character
		b = b[:len(b)-1]
	}
	if !utf8.Valid(b) || bytes.ContainsFunc(b, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }) {
		return ""
	}
	return string(bytes.TrimSpace(b))
}

// oneLine returns bytes as a string with single spaces.
func oneLine(b []byte) string {
	return strings.ToValidUTF8(strings.Join(strings.Fields(string(b)), " "), "\uFFFD")
}

// continued describes a segment that begins no message.
func continued(s Segment) []Message { return []Message{{Body: text(s.Head), Continues: true}} }

// encrypted is TLS, of which nothing can be read.
type encrypted struct{}

func (encrypted) request(Segment) []Message  { return []Message{{}} }
func (encrypted) response(Segment) []Message { return []Message{{}} }

type http1Protocol struct{}

var statusLine = regexp.MustCompile(`^HTTP/1\.[01] (([1-5])\d\d[ -~]*)\r\n`)

func (http1Protocol) request(s Segment) []Message {
	line := requestLine.FindSubmatch(s.Head)
	if line == nil {
		return continued(s)
	}
	_, query, _ := bytes.Cut(bytes.Fields(line[0])[1], []byte("?"))
	_, body, _ := bytes.Cut(s.Head, []byte("\r\n\r\n"))
	return []Message{{Name: string(line[1]) + " " + oneLine(line[2]), Body: strings.TrimSpace(text(query) + " " + text(body))}}
}

func (http1Protocol) response(s Segment) []Message {
	line := statusLine.FindSubmatch(s.Head)
	if line == nil {
		return continued(s)
	}
	_, body, _ := bytes.Cut(s.Head, []byte("\r\n\r\n"))
	return []Message{{Name: oneLine(line[1]), Body: text(body), Failed: line[2][0] == '5'}}
}

type redisProtocol struct{}

func (redisProtocol) request(s Segment) []Message {
	var commands []string
	for words, rest := redisCommand(s.Head); words != nil; words, rest = redisCommand(rest) {
		if slices.Contains(redisRoutine, strings.ToUpper(words[0])) {
			words = words[:1]
		}
		commands = append(commands, oneLine([]byte(strings.Join(words, " "))))
	}
	if commands == nil {
		return []Message{{Continues: true}}
	}
	return []Message{{Name: strings.Join(commands, "; ")}}
}

func (redisProtocol) response(s Segment) []Message {
	line, rest, found := bytes.Cut(s.Head, []byte("\r\n"))
	if !found || len(line) == 0 {
		return continued(s)
	}
	switch kind, value := line[0], oneLine(line[1:]); {
	case kind == '_' || (kind == '$' || kind == '*') && value == "-1":
		return []Message{{Name: "nil"}}
	case kind == '+' || kind == '-' || kind == ':':
		return []Message{{Name: value, Failed: kind == '-'}}
	case kind == '$':
		return []Message{{Name: "string", Body: text(rest)}}
	case kind == '*' || kind == '%' || kind == '~' || kind == '>':
		return []Message{{Name: "list of " + value, Body: text(rest)}}
	}
	return continued(s)
}
