package web

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/code"

	"rift/harness/internal/ops"
	"rift/internal/systemfile"
)

// response is what a node returned.
type response struct {
	status  int
	header  http.Header
	body    []byte
	grpc    string // the name of its gRPC code, if it has one
	refusal string // the name of the field in a oneof that reports an error
	// negative is set if the key is missing or the comparison failed.
	negative bool
}

func (a response) String() string {
	if a.grpc != "" {
		return fmt.Sprintf("gRPC %s: %s", a.grpc, quote(a.body))
	}
	return fmt.Sprintf("HTTP %d %s: %s", a.status, http.StatusText(a.status), quote(a.body))
}

// keyNotFound matches the usual errors for a key that does not exist. It must not match "leader not
// found", or a missing table.
var keyNotFound = systemfile.Patterns{regexp.MustCompile(`(?i)^(?:not[ _-]?found|no such key)\b|\bkey[ _-]?(?:not[ _-]?found|does not exist)|\bno rows in result set`)}

// classify returns an error unless the response is a success or negative. The error wraps
// harness.ErrDidNotHappen only if the system file lists it as a definite failure.
func (r *request) classify(a *response, values map[string]string) error {
	if r.function == admin {
		return r.adminError(*a, values)
	}
	if r.function == ownOperation || r.function == ownCheck {
		return r.classifyOwn(a, values)
	}
	inBody, stated := r.errorsIn(*a, values)
	if r.ok(*a) && len(inBody) == 0 {
		return nil
	}
	texts := append([]string{a.String()}, inBody...)
	switch {
	case r.function == "delete" && (r.isMissing(*a, texts, values) || r.IsCall() && keyNotFound.Match(inBody...)):
		return nil // the key is absent, as requested
	case r.tells() && r.isMissing(*a, texts, values),
		r.tells() && r.ok(*a) && r.MissingText == nil && keyNotFound.Match(inBody...),
		r.compares() && r.isMismatch(*a, texts, values):
		a.negative = true
		return nil
	}
	err := errors.New(a.String())
	switch {
	case r.ok(*a) && !stated:
		return fmt.Errorf("%w matches a `fail:` pattern, but may be a success; set `error:` in %s to the path of errors", err, r.field())
	case r.failed(*a, inBody):
		return ops.ChangedNothing(err)
	case r.ok(*a):
		return ops.Misconfigured{Err: err, Fix: r.errorHint(), Doubtful: true}
	case isRedirect(a.status):
		return fmt.Errorf("%w; to follow redirects, add `follow: true` to http.%s", err, r.function)
	case a.status == http.StatusUnauthorized || a.status == http.StatusForbidden:
		return ops.Misconfigured{Err: err, Fix: "add credentials with `headers:` in " + r.field()}
	case a.status == http.StatusBadRequest && bytes.Contains(a.body, []byte("HTTPS")):
		return ops.Misconfigured{Err: err, Fix: "add `tls: true` to the system file"}
	case a.grpc == code.Code_UNIMPLEMENTED.String():
		return ops.Misconfigured{Err: err, Fix: "check `port:`, and `call:` in " + r.field(), Doubtful: true}
	}
	return UnlistedError{err}
}

// An UnlistedError is an error response whose meaning the system file does not state.
type UnlistedError struct{ error }

// failed reports whether the system file lists an error response as a definite failure.
func (r *request) failed(a response, inBody []string) bool {
	return slices.Contains(r.Fail, a.status) || r.fail.Match(append(inBody, a.String())...) || matchesField(r.fail, a.body)
}

// errorHint names the fields that classify an error in a response with a success status.
func (r *request) errorHint() string {
	const certain = "if this error means that the request had no effect, list it in `fail:`"
	switch {
	case r.tells():
		return certain + "; if it means that the key does not exist, in `missing:` of " + r.field()
	case r.compares():
		return certain + "; if it means that the comparison failed, in `mismatch:` of " + r.field()
	case r.IsCall() && r.Error != nil:
		return certain + "; if it is no error, replace `error:` with `success:`, as in {.status: APPLIED}"
	}
	return certain
}

// ok reports whether the status is one of success.
func (r *request) ok(a response) bool {
	if r.OK == nil {
		return a.status >= 200 && a.status <= 299
	}
	return slices.Contains(r.OK, a.status)
}

// errorsIn returns the errors that a response reports. If stated is false, they are only strings
// that match a pattern in fail: a success may contain those, too.
func (r *request) errorsIn(a response, values map[string]string) (found []string, stated bool) {
	found, stated = r.errorsInBody(a.body, values)
	if a.refusal != "" {
		found, stated = append(found, a.refusal), true
	}
	if r.refuses(a, values) {
		found, stated = append(found, messagesIn(parsed(a.body))...), true
	}
	return found, stated
}

// parsed returns the JSON value in a body, or else its text.
func parsed(body []byte) (v any) {
	if json.Unmarshal(body, &v) != nil {
		return string(bytes.TrimSpace(body))
	}
	return v
}

func (r *request) errorsInBody(body []byte, values map[string]string) (found []string, stated bool) {
	if r.Error != nil {
		for _, p := range r.errors {
			at, err := p.find(body, values)
			if v := parsed(at); err == nil && !isEmpty(v) && !(v == true && p.isSuccessFlag()) {
				found = append(found, messagesIn(v)...)
			}
		}
		return found, true
	}
	if r.function == view { // a status page may list errors of any kind
		return nil, true
	}
	v := parsed(body)
	if found = usualErrors(v, !r.tells() && !r.compares() || r.readsValue(body, values)); len(found) > 0 {
		return found, true
	}
	for _, s := range stringsIn(v) {
		if !json.Valid([]byte(s)) && s != values["KEY"] && r.fail.Match(s) { // workloads write JSON
			found = append(found, s)
		}
	}
	_, plain := v.(string)
	return found, plain
}

// readsValue reports whether the response to a read has a value. A false flag can then not mean
// that the key is missing.
func (r *request) readsValue(body []byte, values map[string]string) bool {
	if r.function != "read" {
		return false
	}
	found, err := r.value.find(body, values)
	return r.Value == "" || err == nil && !isEmpty(parsed(found))
}

// errorLine matches plain text that reports an error.
var errorLine = regexp.MustCompile(`(?i)^-?(?:err|error|exception|fail|failed|failure)\b`)

// usualErrors returns the errors in a JSON value that stand where stores usually put them. If flags
// is set, "ok": false is one, too.
func usualErrors(v any, flags bool) (found []string) {
	switch v := v.(type) {
	case string:
		if errorLine.MatchString(v) {
			return []string{v}
		}
	case []any:
		for _, element := range v {
			found = append(found, usualErrors(element, flags)...)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			switch member := v[name]; strings.ToLower(name) {
			case "error", "errors", "err", "exception":
				if !isEmpty(member) {
					found = slices.Concat(found, messagesIn(member), stringsIn(v["message"]))
				}
			case "ok", "success":
				if flags && member == false {
					found = append(found, messagesIn(v)...)
				}
			case "status", "result":
				if s, _ := member.(string); errorLine.MatchString(s) {
					found = append(found, messagesIn(v)...)
				} else {
					found = append(found, usualErrors(member, flags)...)
				}
			default:
				if _, scalar := member.(string); !scalar {
					found = append(found, usualErrors(member, flags)...)
				}
			}
		}
	}
	return found
}

// noError matches the strings that stores use for "no error".
var noError = regexp.MustCompile(`(?i)^(?:|0|ok|none|null|nil|success|no[ _]?error|(?:status|code|result|err|error)(?:_code)?_(?:ok|none|success|unspecified))$`)

// isEmpty reports whether a JSON value in the place of an error means that there is none.
func isEmpty(v any) bool {
	switch v := v.(type) {
	case string:
		return noError.MatchString(v)
	case []any:
		return !slices.ContainsFunc(v, func(element any) bool { return !isEmpty(element) })
	case map[string]any:
		return isEmpty(slices.Collect(maps.Values(v)))
	}
	return v == nil || v == false || v == 0.0
}

// messagesIn returns the strings in an error, or else the error as JSON.
func messagesIn(v any) []string {
	if found := stringsIn(v); len(found) > 0 {
		return found
	}
	text, _ := json.Marshal(v) // it was JSON before
	return []string{string(text)}
}

// stringsIn returns the strings in a JSON value, without the names of members.
func stringsIn(v any) (found []string) {
	switch v := v.(type) {
	case string:
		return []string{v}
	case []any:
		for _, element := range v {
			found = append(found, stringsIn(element)...)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			found = append(found, stringsIn(v[name])...)
		}
	}
	return found
}

// tookEffect reports whether a write or cas took effect, according to its response. It returns an
// error if the response is ambiguous.
func (r *request) tookEffect(a response, values map[string]string) (bool, error) {
	if a.negative || r.Value == "" && r.Success == "" {
		return !a.negative && !(r.compares() && matchesBody(r.mismatch, a.body)), nil
	}
	found, err := r.value.find(stored(a.body), values)
	if errors.Is(err, errNowhere) { // many encoders leave out false and 0
		found, err = json.RawMessage("null"), nil
	}
	if err != nil {
		return false, fmt.Errorf("no value at %s in the response %s: %w", r.Value, quote(a.body), err)
	}
	found, _ = decode(found, false) // only base64 can be invalid
	var v any
	_ = json.Unmarshal(found, &v) // it is JSON
	count, _ := v.(float64)
	switch {
	case r.Success != "" && equal(found, stored([]byte(r.Success))), r.Success == "" && (v == true || count > 0):
		return true, nil
	case v == nil || v == false || v == 0.0 || matchesBody(r.mismatch, a.body):
		return false, nil
	}
	err = fmt.Errorf("the response %s contains %s, which is neither a success nor a mismatch; set `success:` or `mismatch:` in %s",
		quote(a.body), found, r.field())
	if r.fail.Match(string(a.body)) && r.Success != "" {
		err = ops.ChangedNothing(errors.New(a.String()))
	}
	return false, err
}
