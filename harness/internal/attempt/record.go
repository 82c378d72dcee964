package attempt

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"

	"rift/internal/history/exchange"
)

// credentials matches the names of headers, query parameters and JSON members that hold secrets.
const credentials = `[\w-]*(?:authorization|cookie|token|secret|passw(?:or)?d|api[-_]?key|credential|signature)[\w-]*`

var (
	secretHeader    = regexp.MustCompile(`(?i)^(?:` + credentials + `|[\w-]*auth[\w-]*|x-[\w-]*access-key)$`)
	secretParameter = regexp.MustCompile(`(?i)([?&]` + credentials + `=)[^&\s]*`)
	secretMember    = regexp.MustCompile(`(?i)("` + credentials + `"\s*:\s*")(?:[^"\\]|\\.)*`)
)

// redacted takes the place of a credential.
const redacted = "[redacted]"

// routine lists the headers that are not worth recording.
var routine = []string{"Connection", "Content-Length", "Content-Type", "Date", "Keep-Alive", "Server", "Vary"}

// recordRequest adds a request to the log of its operation.
func recordRequest(req *http.Request, body []byte) {
	if log := exchange.From(req.Context()); log != nil {
		log.Sent(Describe(req.Method+" "+req.URL.RequestURI(), req.Header, body))
	}
}

// recordResponse adds a response to the log of its operation.
func recordResponse(req *http.Request, got *http.Response, body []byte) {
	if log := exchange.From(req.Context()); log != nil {
		log.Received(Describe(got.Status, got.Header, body))
	}
}

// A recordedBody adds its response to the log when it is closed, with the start of what was read.
type recordedBody struct {
	io.ReadCloser
	of *http.Response

	mu   sync.Mutex // Close may interrupt a Read
	head []byte
}

func (b *recordedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.head = append(b.head, p[:min(n, exchange.MaxHead-len(b.head))]...)
	return n, err
}

func (b *recordedBody) Close() error {
	err := b.ReadCloser.Close()
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.of.Request != nil {
		recordResponse(b.of.Request, b.of, b.head)
	}
	return err
}

// Describe returns a request or a response as text, without credentials. The body comes before the
// headers, so that it is not what a log cuts off.
func Describe(start string, header http.Header, body []byte) string {
	var b strings.Builder
	b.WriteString(redact(start, secretParameter))
	if text := strings.TrimSpace(exchange.Head(body)); text != "" {
		b.WriteString("\n" + redact(text, secretMember))
	}
	for _, name := range slices.Sorted(maps.Keys(header)) {
		switch {
		case slices.Contains(routine, name) || strings.HasPrefix(name, "Access-Control-"):
		case secretHeader.MatchString(name):
			fmt.Fprintf(&b, "\n%s: %s", name, redacted)
		default:
			fmt.Fprintf(&b, "\n%s: %s", name, redact(strings.Join(header[name], ", "), secretParameter))
		}
	}
	return b.String()
}

// hints are parts of the names in credentials. Searching for them is much faster than matching.
var hints = []string{"auth", "cookie", "token", "secret", "passw", "apikey", "api_key", "api-key", "credential", "signature"}

// redact replaces what follows the first group in each match.
func redact(text string, secret *regexp.Regexp) string {
	lower := strings.ToLower(text)
	if !slices.ContainsFunc(hints, func(h string) bool { return strings.Contains(lower, h) }) {
		return text
	}
	return secret.ReplaceAllString(text, "${1}"+redacted)
}
