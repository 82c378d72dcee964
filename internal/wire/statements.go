package wire

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"iter"
	"strings"
)

// This file describes the messages of SQL databases for a Conversation.

// statements holds the text of prepared statements, by their names or numbers.
type statements map[string]string

func (s *statements) prepare(name, text string) {
	if *s == nil || len(*s) >= maxPrepared {
		*s = make(statements)
	}
	(*s)[name] = text
}

func (s statements) find(name string) string { return cmp.Or(s[name], "prepared statement "+name) }

type postgresProtocol struct {
	prepared statements
	// How many bytes of a long message are still to come from each side.
	ofRequest, ofResponse int
}

func isPostgres(head []byte) bool {
	_, ok := readPostgres(new(connection), head)
	return ok
}

// postgresMessages yields the type and the content of each message that begins in the head of a
// segment. left says how many bytes still belong to an earlier message, and is updated.
func postgresMessages(s Segment, left *int) iter.Seq2[byte, []byte] {
	const header = 5
	return func(yield func(byte, []byte) bool) {
		at := *left
		for at+header <= len(s.Head) {
			kind, size := s.Head[at], int(binary.BigEndian.Uint32(s.Head[at+1:]))+1
			if kind < '1' || kind > 'z' || size < header || size > 1<<30 || !yield(kind, s.Head[at+header:min(at+size, len(s.Head))]) {
				break
			}
			at += size
		}
		*left = max(0, at-s.Size)
	}
}

func (p *postgresProtocol) request(s Segment) []Message {
	if p.ofRequest == 0 && len(s.Head) >= 8 && s.Head[0] == 0 {
		return []Message{{Name: "login"}}
	}
	var executed, values []string
	var other string
	for kind, content := range postgresMessages(s, &p.ofRequest) {
		switch fields := bytes.SplitN(content, []byte{0}, 3); {
		case kind == 'Q':
			executed = append(executed, oneLine(fields[0]))
		case kind == 'P' && len(fields) > 1:
			p.prepared.prepare(string(fields[0]), oneLine(fields[1]))
			other = "prepare " + oneLine(fields[1])
		case kind == 'B' && len(fields) > 2:
			executed, values = append(executed, p.prepared.find(oneLine(fields[1]))), append(values, boundValues(fields[2])...)
		case kind == 'p':
			other = "login"
		case kind == 'X':
			other = "logout"
		}
	}
	name := cmp.Or(strings.Join(executed, "; "), other)
	return []Message{{Name: name, Body: strings.Join(values, ", "), Continues: name == ""}}
}

// boundValues returns the values of a Bind message, given what follows its two names.
func boundValues(b []byte) (values []string) {
	if len(b) < 2 {
		return nil
	}
	formats := 2 + 2*int(binary.BigEndian.Uint16(b))
	if len(b) < formats+2 {
		return nil
	}
	count, b := int(binary.BigEndian.Uint16(b[formats:])), b[formats+2:]
	for n := 1; n <= count && len(b) >= 4; n++ {
		size := int(int32(binary.BigEndian.Uint32(b)))
		value := b[4:min(len(b), 4+max(0, size))]
		shown := text(value)
		if size < 0 {
			shown = "NULL"
		} else if shown == "" && size > 0 {
			shown = fmt.Sprintf("0x%x", value)
		}
		values, b = append(values, fmt.Sprintf("$%d = %s", n, shown)), b[4+len(value):]
	}
	return values
}

func (p *postgresProtocol) response(s Segment) []Message {
	if s.Size == 1 && p.ofResponse == 0 { // whether the server has TLS
		return []Message{{Name: "login"}}
	}
	var m Message
	var results []string
	var other string
	for kind, content := range postgresMessages(s, &p.ofResponse) {
		switch kind {
		case 'C':
			results = append(results, oneLine(bytes.TrimSuffix(content, []byte{0})))
		case 'E':
			results, m.Failed = append(results, "error: "+postgresError(content)), true
		case 'R':
			other = "login"
		case 'Z':
			other, m.InTransaction = "ready", len(content) > 0 && content[0] != 'I'
		}
	}
	m.Name = cmp.Or(strings.Join(results, "; "), other)
	m.Continues = m.Name == ""
	return []Message{m}
}

// postgresError returns the text among the fields of an error.
func postgresError(fields []byte) string {
	for field := range bytes.SplitSeq(fields, []byte{0}) {
		if message, ok := bytes.CutPrefix(field, []byte("M")); ok {
			return oneLine(message)
		}
	}
	return ""
}

type mysqlProtocol struct {
	prepared  statements
	preparing string // waits for its number
	loggedIn  bool   // the client has sent a command
}

func (m *mysqlProtocol) request(s Segment) []Message {
	const quit, ping, closeStatement = 0x01, 0x0e, 0x19
	if len(s.Head) <= mysqlHeader || s.Head[3] != 0 {
		if m.loggedIn {
			return []Message{{Continues: true}}
		}
		return []Message{{Name: "login"}}
	}
	var name string
	m.loggedIn = true
	switch command, body := s.Head[mysqlHeader], s.Head[mysqlHeader+1:]; {
	case command == mysqlQuery:
		name = oneLine(bytes.TrimPrefix(body, []byte{0, 1}))
	case command == mysqlPrepare:
		m.preparing = oneLine(body)
		name = "prepare " + m.preparing
	case command == mysqlExecute && len(body) >= 4:
		name = m.prepared.find(fmt.Sprint(binary.LittleEndian.Uint32(body)))
	case command == quit:
		name = "logout"
	case command == ping:
		name = "ping"
	case command == closeStatement: // it gets no response, so the next command may follow at once
		if end := mysqlLength(s.Head); end < len(s.Head) {
			return m.request(Segment{s.Head[end:], s.Size - end})
		}
		return nil
	}
	return []Message{{Name: name, Continues: name == ""}}
}

func (m *mysqlProtocol) response(s Segment) []Message {
	const ok, failed, errorHeader, inTransaction = 0x00, 0xff, 9, 1
	if len(s.Head) <= mysqlHeader {
		return []Message{{Continues: true}}
	}
	body, preparing := s.Head[mysqlHeader:], m.preparing
	m.preparing = ""
	switch {
	case !m.loggedIn && body[0] != failed:
		return []Message{{Name: "login"}}
	case m.loggedIn && s.Head[3] != 1:
		return []Message{{Continues: true}}
	case body[0] == failed:
		return []Message{{Name: "error: " + oneLine(body[min(errorHeader, len(body)):]), Failed: true}}
	case body[0] == ok && preparing != "" && len(body) >= 5:
		m.prepared.prepare(fmt.Sprint(binary.LittleEndian.Uint32(body[1:])), preparing)
		return []Message{{Name: "prepared"}}
	case body[0] == ok: // the status follows two integers of variable length
		rest := skipInteger(skipInteger(body[1:]))
		return []Message{{Name: "OK", InTransaction: len(rest) > 0 && rest[0]&inTransaction != 0}}
	}
	return []Message{{Name: "rows"}}
}

// skipInteger returns what follows one of MySQL's length-encoded integers.
func skipInteger(b []byte) []byte {
	if len(b) == 0 {
		return nil
	}
	size := 1
	switch b[0] {
	case 0xfc:
		size = 3
	case 0xfd:
		size = 4
	case 0xfe:
		size = 9
	}
	return b[min(size, len(b)):]
}
