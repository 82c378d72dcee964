package web

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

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
}

func newRequest(function string, from systemfile.Request, options map[string]string) (*request, error) {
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
	r.Missing, r.Mismatch = orDefault(r.Missing, http.StatusNotFound), orDefault(r.Mismatch, http.StatusPreconditionFailed)
	return r, errors.Join(wrong...)
}

func orDefault(given []int, status int) []int {
	if given == nil {
		return []int{status}
	}
	return given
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

// tellsVersion reports whether the answer has a version.
func (r *request) tellsVersion() bool { return r.Version != "" }

// tells reports whether the answer has a value. Those of other functions say at most whether they
// took effect.
func (r *request) tells() bool {
	return !slices.Contains([]string{"write", "cas", create, setup, "add", "enqueue", "transfer", "acquire", "release", "resign", "increment"}, r.function)
}

// fill makes the HTTP request of an operation.
func (r *request) fill(ctx context.Context, host string, values map[string]string) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, r.Method, "http://"+host+r.path.fill(values), bytes.NewReader([]byte(r.body.fill(values))))
	if err != nil {
		return nil, err
	}
	for name, t := range r.headers {
		req.Header.Set(name, t.fill(values))
	}
	if host := req.Header.Get("Host"); host != "" {
		req.Host = host
	}
	return req, nil
}

// answer is what a node answered.
type answer struct {
	status int
	header http.Header
	body   []byte
}

// ok reports whether the status is one of success.
func (r *request) ok(a answer) bool {
	if r.OK == nil {
		return a.status >= 200 && a.status <= 299
	}
	return slices.Contains(r.OK, a.status)
}

// read returns the value in an answer: null, or no elements, if there is none.
func (r *request) read(a answer, values map[string]string) (json.RawMessage, error) {
	none := json.RawMessage("null")
	if r.function == "list" || r.function == "drain" {
		none = json.RawMessage("[]")
	}
	if !r.ok(a) { // it is missing
		return none, nil
	}
	if r.Value == "" && r.Encoding == "" {
		return orNone(stored(a.body), none), nil
	}
	if !json.Valid(a.body) && r.Value != "" {
		return nil, fmt.Errorf("the answer is not JSON: %s", quote(a.body))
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
		return nil, fmt.Errorf("no value at %s of the answer %s: %w", cmp.Or(r.Value, "."), quote(a.body), err)
	}
	return orNone(found, none), nil
}

func orNone(value, none json.RawMessage) json.RawMessage {
	if string(value) == "null" {
		return none
	}
	return value
}

// readVersion returns the version in an answer; 0 if there is none.
func (r *request) readVersion(a answer, values map[string]string) (string, error) {
	if r.versionHeader != "" {
		return a.header.Get(r.versionHeader), nil
	}
	found, err := r.version.find(a.body, values)
	if err != nil {
		return "", fmt.Errorf("no version at %s of the answer %s: %w", r.Version, quote(a.body), err)
	}
	return strings.Trim(string(found), `"`), nil
}

// quote quotes the beginning of an answer.
func quote(text []byte) string {
	const limit = 200
	text = bytes.TrimSpace(text)
	if len(text) > limit {
		return fmt.Sprintf("%q...", text[:limit])
	}
	return fmt.Sprintf("%q", text)
}
