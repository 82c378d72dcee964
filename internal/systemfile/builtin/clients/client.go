// Client is a Rift client for a store that serves GET and PUT /key/NAME.
package main

import (
	"encoding/json"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"runtime"
	"strings"
	"unicode/utf8"
)

// parse returns a stored value. A damaged one becomes a string, so that Rift reports it.
func parse(text []byte) any {
	if !json.Valid(text) || !utf8.Valid(text) {
		return "not JSON: " + string(text)
	}
	return json.RawMessage(text)
}

func operate(f, key string, value json.RawMessage) map[string]any {
	method, header := "PUT", http.Header{}
	if f == "read" {
		method, value = "GET", nil
	} else if f == "cas" {
		var pair [2]json.RawMessage
		json.Unmarshal(value, &pair)
		header.Set("If-Match", string(pair[0]))
		if value = pair[1]; string(pair[0]) == "null" {
			header = http.Header{"If-None-Match": {"*"}}
		}
	}
	request, _ := http.NewRequest(method, "http://"+os.Getenv("ADDRESS")+"/key/"+key, strings.NewReader(string(value)))
	request.Header = header
	got, err := http.DefaultClient.Do(request)
	if dial := new(net.OpError); errors.As(err, &dial) && dial.Op == "dial" {
		return map[string]any{"type": "fail", "error": err.Error()} // nothing was sent
	} else if err != nil {
		return map[string]any{"type": "info", "error": err.Error()}
	}
	defer got.Body.Close()
	text, err := io.ReadAll(got.Body)
	switch {
	case err == nil && f == "read" && got.StatusCode < 300:
		return map[string]any{"type": "ok", "value": parse(text)}
	case err == nil && f == "read" && got.StatusCode == 404:
		return map[string]any{"type": "ok", "value": nil}
	case f != "read" && got.StatusCode < 300:
		return map[string]any{"type": "ok"}
	case f == "cas" && got.StatusCode == 412:
		return map[string]any{"type": "mismatch"}
	}
	return map[string]any{"type": "info", "error": got.Status + " " + string(text)}
}

func main() {
	runtime.GOMAXPROCS(1) // one operation at a time is faster on one thread
	var op struct {
		F, Key string
		Value  json.RawMessage
	}
	for in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); in.Decode(&op) == nil; {
		if err := out.Encode(operate(op.F, op.Key, op.Value)); err != nil {
			log.Fatal(err)
		}
	}
}
