package wire

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// maxPrepared is how many prepared statements a session remembers.
const maxPrepared = 1024

// A session is the state of a connection to an SQL database.
type session struct {
	prepared  map[string]statement // by name or number
	last      write                // of the open transaction
	greeted   bool                 // by a MySQL server
	preparing *statement           // waits for its number from such a server
}

// A statement is the text of one without its values.
type statement struct {
	name  string
	reads bool
}

var (
	// A statement may be cut off, so a quote need not be closed. Strings with a backslash and in
	// dollar quotes hide all that follows, since dialects disagree on where they end.
	literal = regexp.MustCompile(`(?s)/\*.*?(\*/|$)|--[^\n]*|'[^'\\]*('|\\.*|$)|\$\w*\$.*|\$?\b\d[\w.]*`)
	lists   = regexp.MustCompile(`\?(\s*,?\s*\?)+`)
	rows    = regexp.MustCompile(`\(\?\)(\s*,\s*\(\?\))+`)
	query   = regexp.MustCompile(`(?i)^\(?(SELECT|WITH|SHOW|TABLE|VALUES)\b`)
	changes = regexp.MustCompile(`(?i)\b(INSERT|UPDATE|DELETE|MERGE|nextval|pg_(try_)?advisory\w*|GET_LOCK)\b`)
	commit  = regexp.MustCompile(`(?i)^(COMMIT|END)\b`)
	routine = regexp.MustCompile(`(?i)^($|;|(BEGIN|START|ROLLBACK|SET|RESET|USE|DEALLOCATE|DISCARD|SAVEPOINT|RELEASE)\b[^;]*;?$)`)
)

func parseStatement(text []byte) statement {
	const longest = 2048
	name := literal.ReplaceAllStringFunc(string(text[:min(len(text), longest)]), func(found string) string {
		if found[0] == '/' || found[0] == '-' {
			return " "
		}
		return "?"
	})
	name = rows.ReplaceAllString(lists.ReplaceAllString(strings.Join(strings.Fields(name), " "), "?"), "(?)")
	return statement{name, query.MatchString(name) && !changes.MatchString(name)}
}

// Reads reports whether an SQL statement, or else a Redis command, seems to change nothing.
func Reads(query string, redis bool) bool {
	if redis {
		command, _, _ := strings.Cut(strings.TrimSpace(query), " ")
		return slices.Contains(redisReads, strings.ToUpper(command))
	}
	return parseStatement([]byte(query)).reads
}

func (s *session) prepare(name string, st statement) {
	if s.prepared == nil || len(s.prepared) >= maxPrepared {
		s.prepared = make(map[string]statement)
	}
	s.prepared[name] = st
}

// find returns a prepared statement. One that was prepared before the tap was set has no text.
func (s *session) find(name string) statement {
	if st, ok := s.prepared[name]; ok {
		return st
	}
	return statement{name: "prepared statement " + name}
}

// execute returns the request for a statement with some values. Every transaction ends with the
// same word, so a COMMIT is named after the last write before it.
func (s *session) execute(st statement, values []byte) request {
	switch {
	case commit.MatchString(st.name):
		last := s.last
		if s.last = (write{}); last.name == "" {
			return request{name: "COMMIT", reads: true}
		}
		return request{name: "COMMIT of " + last.name, write: last}
	case routine.MatchString(st.name):
		if upper := strings.ToUpper(st.name); strings.HasPrefix(upper, "BEGIN") || strings.HasPrefix(upper, "START") || upper == "ROLLBACK" {
			s.last = write{}
		}
		return request{}
	}
	r := newRequest(st.name, st.reads, []byte(st.name), values)
	if !st.reads {
		s.last = r.write
	}
	return r
}

// merge returns the more telling of two requests in one segment.
func merge(first, second request) request {
	if first.name == "" || first.reads && second.name != "" && !second.reads {
		return second
	}
	return first
}

// readPostgres reads the messages of PostgreSQL's simple and extended query protocols.
func readPostgres(c *connection, segment []byte) (r request, ok bool) {
	const header, longestStartup, largestFirst = 5, 10_000, 1 << 24
	if len(segment) >= 8 && int(binary.BigEndian.Uint32(segment)) == len(segment) && len(segment) < longestStartup {
		major := binary.BigEndian.Uint16(segment[4:])
		return request{}, major == 3 || major == 1234 // of a startup message, or a request for encryption
	}
	for rest := segment; len(rest) >= header; {
		kind, size := rest[0], int(binary.BigEndian.Uint32(rest[1:]))+1
		if size < header || size > largestFirst || !bytes.ContainsRune([]byte("QPBDESCHXpdcf"), rune(kind)) || size > len(rest) && !ok && len(rest) < 1024 {
			break
		}
		fields := bytes.SplitN(rest[header:min(size, len(rest))], []byte{0}, 3)
		switch ok, rest = true, rest[min(size, len(rest)):]; {
		case kind == 'Q':
			r = merge(r, c.sql.execute(parseStatement(fields[0]), fields[0]))
		case kind == 'P' && len(fields) > 1:
			c.sql.prepare(string(fields[0]), parseStatement(fields[1]))
		case kind == 'B' && len(fields) > 2:
			r = merge(r, c.sql.execute(c.sql.find(string(fields[1])), fields[2]))
		}
	}
	return r, ok
}

// The layout of MySQL's packets, and its commands.
const (
	mysqlHeader = 4 // the length in three bytes, and the sequence number

	mysqlQuery   = 0x03
	mysqlPrepare = 0x16
	mysqlExecute = 0x17
)

func mysqlLength(packet []byte) int {
	return int(binary.LittleEndian.Uint32(packet)&(1<<24-1)) + mysqlHeader
}

// readMySQL reads the commands of MySQL's text and binary protocols.
func readMySQL(c *connection, segment []byte) (request, bool) {
	if len(segment) <= mysqlHeader || segment[3] != 0 || mysqlLength(segment) != len(segment) && (!c.sql.greeted || mysqlLength(segment) < len(segment)) {
		return request{}, false
	}
	// A statement may follow an empty list of query attributes.
	switch body := segment[mysqlHeader+1:]; segment[mysqlHeader] {
	case mysqlQuery:
		return c.sql.execute(parseMySQL(bytes.TrimPrefix(body, []byte{0, 1})), body), true
	case mysqlPrepare:
		c.sql.preparing = new(parseMySQL(body))
		return request{}, true
	case mysqlExecute:
		if len(body) >= 4 {
			return c.sql.execute(c.sql.find(fmt.Sprint(binary.LittleEndian.Uint32(body))), body[4:]), true
		}
	}
	return request{}, c.sql.greeted
}

// doubleQuoted matches what is a string in MySQL, but a name in other dialects.
var doubleQuoted = regexp.MustCompile(`(?s)"[^"'\\]*("|['\\].*|$)`)

func parseMySQL(text []byte) statement {
	return parseStatement(doubleQuoted.ReplaceAll(text, []byte("?")))
}

// mysqlResponse notes a MySQL server's greeting, and the number of a statement that it has
// prepared.
func (s *session) mysqlResponse(segment []byte) {
	const greeting, ok = 10, 0
	if len(segment) < mysqlHeader+5 {
		return
	}
	switch first := segment[mysqlHeader]; {
	case first == greeting && segment[3] == 0 && mysqlLength(segment) == len(segment):
		*s = session{greeted: true}
	case s.preparing != nil && first == ok:
		s.prepare(fmt.Sprint(binary.LittleEndian.Uint32(segment[mysqlHeader+1:])), *s.preparing)
	}
	s.preparing = nil
}
