package web

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"slices"

	"rift/internal/systemfile"
)

// A requirement is what a path holds in each response that is no error.
type requirement struct {
	at   place
	want json.RawMessage
}

// holds reports whether a body meets the requirement. Many encoders leave out false and 0.
func (q requirement) holds(body []byte, values map[string]string) bool {
	found, err := q.at.find(stored(body), values)
	if errors.Is(err, errNowhere) {
		return slices.Contains([]string{"false", "0", "null"}, string(q.want))
	}
	if err == nil {
		found, err = decode(found, false)
	}
	return err == nil && equal(found, q.want)
}

// successFlag matches the usual names of a field that is true unless the store has refused.
var successFlag = regexp.MustCompile(`(?i)^(?:is_?)?(?:ok|success|successful|succeeded|accepted|served|applied|committed|leader)$`)

// isSuccessFlag reports whether a path ends in such a name.
func (p place) isSuccessFlag() bool {
	return len(p) > 0 && successFlag.MatchString(p[len(p)-1].name.fill(nil))
}

// refuses reports whether the file declares a response with a success status to be an error, by one
// of its fields.
func (r *request) refuses(a response, values map[string]string) bool {
	isFalseFlag := func(p place) bool {
		found, _ := p.find(a.body, values)
		return p.isSuccessFlag() && string(found) == "false"
	}
	breaks := func(q requirement) bool { return !q.holds(a.body, values) }
	return r.ok(a) && (slices.ContainsFunc(r.requires, breaks) || slices.ContainsFunc(r.errors, isFalseFlag) || matchesField(r.fail, a.body))
}

// namesField matches the patterns that spell out a field, such as "success":false. Others are about
// messages, and could match the names and values in any successful response.
var namesField = regexp.MustCompile(`".*:`)

// matchesField reports whether a pattern that names a field matches a body.
func matchesField(patterns systemfile.Patterns, body []byte) bool {
	return slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool {
		return namesField.MatchString(p.String()) && slices.ContainsFunc(spellings(body), p.MatchString)
	})
}

// matchesBody reports whether any pattern matches a body.
func matchesBody(patterns systemfile.Patterns, body []byte) bool {
	return patterns.Match(string(body)) || matchesField(patterns, body)
}

// spellings returns a body as it is and, if it is JSON, with and without a space after each colon.
func spellings(body []byte) []string {
	var compact, spaced bytes.Buffer
	if json.Compact(&compact, body) != nil || json.Indent(&spaced, body, "", "") != nil {
		return []string{string(body)}
	}
	return []string{string(body), compact.String(), string(bytes.ReplaceAll(spaced.Bytes(), []byte("\n"), nil))}
}

// isMissing reports whether an error response means that the key does not exist. texts are its
// messages.
func (r *request) isMissing(a response, texts []string, values map[string]string) bool {
	return r.hasStatus(a, r.Missing, http.StatusNotFound) || r.matchesError(r.missing, a, texts, values)
}

// isMismatch is like isMissing for a comparison that has failed.
func (r *request) isMismatch(a response, texts []string, values map[string]string) bool {
	return r.hasStatus(a, r.Mismatch, http.StatusPreconditionFailed) || r.matchesError(r.mismatch, a, texts, values)
}

// hasStatus reports whether a response has a listed status. If the file lists none, the usual one
// counts, unless the request itself lists the response as a failure.
func (r *request) hasStatus(a response, listed []int, usual int) bool {
	if listed != nil {
		return slices.Contains(listed, a.status)
	}
	return a.status == usual && !slices.Contains(r.Fail, usual) && !r.ownFail.Match(a.String()) && !matchesField(r.ownFail, a.body)
}

// zeroField matches the end of a field that has its zero value.
var zeroField = regexp.MustCompile(`:\s*(?:false|null|0|""|\[\])[\s,}]*$`)

// matchesError reports whether a pattern matches an error response or one of its messages. A store
// that refuses a request leaves the other fields zero, so "found":false then says nothing.
func (r *request) matchesError(patterns systemfile.Patterns, a response, texts []string, values map[string]string) bool {
	if len(patterns) == 0 {
		return false
	}
	refused := r.refuses(a, values) || r.failed(a, texts)
	texts = slices.Concat(texts, spellings(a.body))
	return slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool {
		return slices.ContainsFunc(texts, func(text string) bool {
			return p.MatchString(text) && !(refused && zeroField.MatchString(p.FindString(text)))
		})
	})
}
