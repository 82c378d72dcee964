package objectstore

import (
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// A response is a complete HTTP response.
type response struct {
	status int // 0 means that there is none
	// The names that begin with x-amz- are in lower case, since boto3 takes those of metadata as
	// they come.
	header http.Header
	body   []byte
	breaks bool // the connection breaks in the middle of the body
}

// requestID is that of every response. No log can be looked up by it.
const requestID = "RIFT"

func empty(status int) response { return response{status: status, header: make(http.Header)} }

// document returns a response whose body is a value as an XML element with a name.
func document(name string, value any) response {
	return encode(http.StatusOK, xml.Name{Space: "http://s3.amazonaws.com/doc/2006-03-01/", Local: name}, value)
}

func encode(status int, name xml.Name, value any) response {
	var body strings.Builder
	_ = xml.NewEncoder(&body).EncodeElement(value, xml.StartElement{Name: name}) // it has only plain values
	return response{status: status, header: http.Header{"Content-Type": {"application/xml"}}, body: []byte(xml.Header + body.String())}
}

// set sets a header, unless the value is empty.
func (r response) set(name, value string) {
	if value != "" {
		r.header[wireName(name)] = []string{value}
	}
}

// wireName returns the name of a header as S3 spells it.
func wireName(name string) string {
	if lower := strings.ToLower(name); strings.HasPrefix(lower, amzPrefix) {
		return lower
	}
	return name
}

func (r response) succeeded() bool { return r.status/100 == 2 }

func (r response) send(w http.ResponseWriter) {
	if r.status == 0 {
		panic(http.ErrAbortHandler) // it closes the connection
	}
	r.set("x-amz-request-id", requestID)
	if maps.Copy(w.Header(), r.header); len(r.body) > 0 {
		w.Header().Set("Content-Length", strconv.Itoa(len(r.body)))
	}
	if w.WriteHeader(r.status); !r.breaks {
		_, _ = w.Write(r.body) // an error concerns only the caller
		return
	}
	_, _ = w.Write(r.body[:len(r.body)/2])
	_ = http.NewResponseController(w).Flush()
	panic(http.ErrAbortHandler)
}

// A keyText is a key or a part of one. S3 writes its control characters as references, which XML
// forbids, and so encoding/xml would replace them.
type keyText string

// MarshalXML implements [xml.Marshaler].
func (k keyText) MarshalXML(e *xml.Encoder, start xml.StartElement) error {
	var b strings.Builder
	for _, c := range k {
		if c < ' ' || c == 0xFFFE || c == 0xFFFF {
			fmt.Fprintf(&b, "&#x%x;", c)
		} else {
			_ = xml.EscapeText(&b, []byte(string(c))) // a builder cannot fail
		}
	}
	return e.EncodeElement(struct {
		Text string `xml:",innerxml"`
	}{b.String()}, start)
}

func timestamp(t time.Time) string { return t.Format("2006-01-02T15:04:05.000Z") }

// An account owns buckets and objects.
type account struct{ ID, DisplayName string }

// owner is the only account.
var owner = account{strings.Repeat("0", 64), "rift"}
