// Package scenario runs transcripts of HTTP and gRPC requests with the responses that they must
// get. A scenario uses keys and names of its own, so its responses are known in advance, whatever
// other clients and faults do meanwhile.
//
//	# A put reports the old value.
//	PUT /v1/kv/$K/a one
//	  = {"existed": false, "revision": "?R"}
//	call rift.v1.KV/Range {"key": "$K/a"}
//	  = {"kvs": [{"value": "one", "mod_revision": $R}]}
//	GET /v1/kv/$K/b
//	  ! key_not_found
//
// These are the steps:
//
//	METHOD PATH [BODY]               an HTTP request
//	call SERVICE/METHOD JSON         a gRPC call; in its JSON, bytes are Latin-1 strings
//	open NAME GET PATH               opens a stream of server-sent events
//	open NAME SERVICE/METHOD JSON    opens a gRPC stream, with its first message
//	send NAME JSON                   sends another message
//	recv NAME [FIELD]                receives the next message, or the next that has the field
//	answers NAME N                   receives N answers of KV.Many, as an array sorted by ID
//	header NAME VALUE                sets a header of the next request
//	as [TOKEN]                       sets the token of later requests
//
// A step with a response is followed by "= PATTERN", or by "! ERROR [PATTERN]" if it must fail.
// Other indented lines continue the line before. See [match] for patterns. $NAME, ${NAME} and
// ${NAME+1} stand for variables.
package scenario

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"rift/harness/history"
)

// A Scenario is a parsed transcript.
type Scenario struct {
	Name  string
	steps []step
}

type step struct {
	line       int
	verb, rest string
	want       string // the line that follows, from its = or !
}

// The verbs of the steps that have a response, and of the others.
var (
	answered   = []string{"GET", "PUT", "POST", "DELETE", "call", "recv", "answers"}
	unanswered = []string{"open", "send", "header", "as"}
)

// Parse parses a transcript.
func Parse(name, text string) (Scenario, error) {
	s := Scenario{Name: name}
	for i, line := range strings.Split(text, "\n") {
		content := strings.TrimSpace(line)
		switch {
		case content == "" || content[0] == '#':
		case line[0] != ' ':
			verb, rest, _ := strings.Cut(content, " ")
			s.steps = append(s.steps, step{line: i + 1, verb: verb, rest: rest})
		case len(s.steps) == 0:
			return s, fmt.Errorf("%s:%d: a response needs a request before it", name, i+1)
		default:
			last := &s.steps[len(s.steps)-1]
			if last.want != "" || content[0] == '=' || content[0] == '!' {
				last.want = strings.TrimSpace(last.want + " " + content)
			} else {
				last.rest += " " + content
			}
		}
	}
	for _, st := range s.steps {
		switch asks := slices.Contains(answered, st.verb); {
		case !asks && !slices.Contains(unanswered, st.verb):
			return s, fmt.Errorf("%s:%d: unknown step %q", name, st.line, st.verb)
		case asks && st.want == "":
			return s, fmt.Errorf("%s:%d: %s needs a response", name, st.line, st.verb)
		case !asks && st.want != "":
			return s, fmt.Errorf("%s:%d: %s has no response", name, st.line, st.verb)
		}
	}
	return s, nil
}

// A response is what a node returned.
type response struct {
	failure string // the error's code or text; empty for a success
	// The failure is a verdict on the request, and cannot be due to a fault.
	decided bool
	body    any // decoded JSON
}

func (r response) String() string {
	body, _ := json.Marshal(r.body) // it was JSON
	if r.failure != "" {
		return fmt.Sprintf("! %s %s", r.failure, body)
	}
	return "= " + string(body)
}

// Run runs a scenario, with an initial token and variables, until its first wrong response. An
// error means that it was cut short, for example by a timeout, and shows nothing.
func (s Scenario) Run(ctx context.Context, c *Client, token string, given map[string]string) (history.ScenarioResult, error) {
	ctx, cancel := context.WithCancel(ctx) // closes the streams
	defer cancel()
	result := history.ScenarioResult{Name: s.Name}
	session := &session{Client: c, token: token, streams: make(map[string]stream)}
	v := variables{}
	maps.Copy(v, given)
	for _, st := range s.steps {
		rest, want := v.expand(st.rest), v.expand(st.want)
		got, err := session.do(ctx, st.verb, rest)
		if errors.Is(err, errNeedsLeader) {
			break
		}
		if err == nil && want != "" {
			var right bool
			if right, err = v.accepts(want, got); err == nil && !right {
				result.Wrong = &history.WrongResponse{Line: st.line, Request: clip(st.verb + " " + rest), Want: clip(want), Got: clip(got.String())}
				return result, nil
			}
			result.Responses++
		}
		if err != nil {
			return result, fmt.Errorf("%s:%d: %v", s.Name, st.line, err) //nolint:errorlint // earlier steps did happen
		}
	}
	return result, nil
}

func clip(s string) string { return fmt.Sprintf("%.1000s", s) }

// variables holds the text of each variable.
type variables map[string]string

var reference = regexp.MustCompile(`\$([A-Z][A-Z0-9]*)|\$\{([A-Z][A-Z0-9]*)([+-]\d+)?\}`)

// expand replaces the variables in a text.
func (v variables) expand(text string) string {
	return reference.ReplaceAllStringFunc(text, func(found string) string {
		m := reference.FindStringSubmatch(found)
		value, known := v[m[1]+m[2]]
		if !known {
			return found
		}
		if m[3] == "" {
			return value
		}
		n, _ := strconv.ParseInt(value, 10, 64)
		d, _ := strconv.ParseInt(m[3], 10, 64)
		return strconv.FormatInt(n+d, 10)
	})
}

// accepts reports whether a response is the wanted one. It returns an error for a failure that a
// fault may have caused.
func (v variables) accepts(want string, got response) (bool, error) {
	failure, pattern := "", want[1:]
	if want[0] == '!' {
		at := strings.IndexByte(want+"{", '{')
		failure, pattern = strings.TrimSpace(want[1:at]), want[at:]
	}
	switch {
	case got.failure != failure && got.failure != "" && !got.decided:
		return false, errors.New(got.failure)
	case got.failure != failure || pattern == "":
		return got.failure == failure, nil
	}
	parsed, err := decode([]byte(pattern))
	if err != nil {
		return false, fmt.Errorf("invalid pattern: %w", err)
	}
	return v.match(parsed, got.body), nil
}
