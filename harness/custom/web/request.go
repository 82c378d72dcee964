package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"google.golang.org/protobuf/reflect/protoreflect"

	"rift/harness/internal/attempt"
	"rift/internal/systemfile"
)

// request is a request of the file, ready to be filled in.
type request struct {
	systemfile.Request
	function      string
	path, body    template
	headers       map[string]template
	value         place
	version       place
	versionHeader string
	errors        []place
	requires      []requirement

	fail, missing, mismatch systemfile.Patterns
	ownFail                 systemfile.Patterns // without those of the whole file

	method atomic.Pointer[protoreflect.MethodDescriptor] // of a call, once it is known
}

// field returns where the file has the request of a client function.
func (r *request) field() string {
	if r.IsCall() {
		return "grpc." + r.function
	}
	return "http." + r.function
}

// newRequest parses a request. fileFail has the patterns of definite failures for all requests.
func newRequest(function string, from systemfile.Request, options map[string]string, fileFail ...string) (*request, error) {
	from.FailText = slices.Concat(from.FailText, fileFail)
	if from.IsCall() {
		from.FailText, from.MissingText, from.MismatchText = withCodes(from.FailText), withCodes(from.MissingText), withCodes(from.MismatchText)
	}
	r := &request{Request: from, function: function, headers: make(map[string]template)}
	var wrong []error
	read := func(what, text string, place func(string) escape) template {
		t, err := parse(text, options, place)
		if err != nil {
			wrong = append(wrong, fmt.Errorf("%s: %w", what, err))
		}
		return t
	}
	r.path, r.body = read("path", from.Path, inPath), read("body", from.Body, inBody)
	if start := strings.TrimSpace(from.Body); strings.HasPrefix(start, "{") || strings.HasPrefix(start, "[") {
		r.headers["Content-Type"] = template{{text: "application/json"}}
	}
	for name, text := range from.Headers {
		r.headers[http.CanonicalHeaderKey(name)] = read("headers."+name, text, inHeader)
	}
	var err error
	if r.value, err = parsePlace(from.Value, options); err != nil {
		wrong = append(wrong, fmt.Errorf("value: %w", err))
	}
	if !strings.HasPrefix(from.Version, ".") && !strings.HasPrefix(from.Version, "[") {
		r.versionHeader = from.Version
	} else if r.version, err = parsePlace(from.Version, options); err != nil {
		wrong = append(wrong, fmt.Errorf("version: %w", err))
	}
	for _, text := range from.Error {
		p, err := parsePlace(text, options)
		if err != nil {
			wrong = append(wrong, fmt.Errorf("error: %w", err))
		}
		r.errors = append(r.errors, p)
	}
	for _, text := range slices.Sorted(maps.Keys(from.Requires)) {
		p, err := parsePlace(text, options)
		if err != nil {
			wrong = append(wrong, fmt.Errorf("success: %w", err))
		}
		r.requires = append(r.requires, requirement{p, stored([]byte(from.Requires[text]))})
	}
	wrong = append(wrong, CheckPath(from.ID), CheckPath(from.Term), CheckPath(from.Revision), CheckPath(from.Hash))
	var invalid [3]error
	r.fail, invalid[0] = systemfile.Compile(from.FailText)
	r.missing, invalid[1] = systemfile.Compile(from.MissingText)
	r.mismatch, invalid[2] = systemfile.Compile(from.MismatchText)
	wrong = append(wrong, invalid[:]...)
	r.ownFail = r.fail[:max(0, len(r.fail)-len(fileFail))] // it is empty after an error
	return r, errors.Join(wrong...)
}

// uses reports whether a request has a variable.
func (r *request) uses(variable string) bool {
	for _, t := range r.headers {
		if t.uses(variable) {
			return true
		}
	}
	return r.path.uses(variable) || r.body.uses(variable)
}

// tellsVersion reports whether the response has a version.
func (r *request) tellsVersion() bool { return r.Version != "" }

// tells reports whether the function returns a value, rather than only success or failure.
func (r *request) tells() bool {
	return !slices.Contains([]string{"write", "delete", "cas", create, setup, admin, "add", "enqueue", "transfer", "acquire", "release", "resign", "increment"}, r.function)
}

// fill returns the method, the headers and the body for an operation.
func (r *request) fill(values map[string]string) attempt.Request {
	header := make(http.Header)
	for name, t := range r.headers {
		header.Set(name, t.fill(values))
	}
	return attempt.Request{Method: r.Method, Header: header, Body: []byte(r.body.fill(values))}
}

// read returns the value in a response: null, or no elements, if there is none.
func (r *request) read(a response, values map[string]string) (json.RawMessage, error) {
	none := r.none()
	if r.isNegative(a) {
		return none, nil
	}
	if r.Value == "" && r.Encoding == "" {
		return orNone(stored(a.body), none), nil
	}
	if !json.Valid(a.body) && r.Value != "" {
		return nil, fmt.Errorf("the response is not JSON: %s", quote(a.body))
	}
	found := json.RawMessage(a.body)
	if r.Value == "" {
		found, _ = json.Marshal(string(bytes.TrimSpace(a.body)))
	}
	found, err := r.value.find(found, values)
	if errors.Is(err, errNowhere) {
		return none, nil
	}
	if err == nil {
		found, err = decode(found, r.Encoding == "base64")
	}
	if err != nil {
		return nil, fmt.Errorf("no value at %s in the response %s: %w", cmp.Or(r.Value, "."), quote(a.body), err)
	}
	return orNone(found, none), nil
}

// none returns the function's result if nothing is stored.
func (r *request) none() json.RawMessage {
	if r.function == "list" || r.function == "drain" {
		return json.RawMessage("[]")
	}
	return json.RawMessage("null")
}

// isNegative reports whether a response has a status or a message that means a missing key.
func (r *request) isNegative(a response) bool { return a.negative || matchesBody(r.missing, a.body) }

func orNone(value, none json.RawMessage) json.RawMessage {
	if string(value) == "null" {
		return none
	}
	return value
}

// readVersion returns the version in a response; 0 if there is none.
func (r *request) readVersion(a response, values map[string]string) (string, error) {
	if r.versionHeader != "" {
		return a.header.Get(r.versionHeader), nil
	}
	found, err := r.version.find(a.body, values)
	if err != nil {
		return "", fmt.Errorf("no version at %s in the response %s: %w", r.Version, quote(a.body), err)
	}
	return strings.Trim(string(found), `"`), nil
}

// quote quotes the beginning of a response.
func quote(text []byte) string {
	const limit = 200
	text = bytes.TrimSpace(text)
	if len(text) > limit {
		return fmt.Sprintf("%q...", text[:limit])
	}
	return fmt.Sprintf("%q", text)
}
