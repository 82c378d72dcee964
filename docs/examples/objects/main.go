// Command objects is a key-value store that keeps each key in an S3 object. Its only argument says
// how it handles a write that fails:
//
//   - careful retries it under the same condition, and reports an error if it is in doubt.
//   - blind retries it without a condition.
//   - eager starts over if the retry finds that the object has changed.
//   - hopeful reports a success when it gives up.
package main

import (
	"crypto/rand"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

// A result is S3's response to the last attempt at a request.
type result struct {
	status, attempts int
	etag, content    string
}

var s3 = http.Client{Timeout: 3 * time.Second}

// send makes a request, and retries it after errors as an SDK would.
func send(method, key, content string, conditions http.Header) result {
	const attempts, backoff = 3, 300 * time.Millisecond
	for n := 1; n <= attempts; n++ {
		request, err := http.NewRequest(method, os.Getenv("AWS_ENDPOINT_URL")+"/data"+key, strings.NewReader(content))
		if err != nil {
			break
		}
		request.Header = conditions
		if response, err := s3.Do(request); err == nil {
			body, err := io.ReadAll(response.Body)
			if response.Body.Close(); err == nil && response.StatusCode < http.StatusInternalServerError {
				return result{response.StatusCode, n, response.Header.Get("ETag"), string(body)}
			}
		}
		time.Sleep(backoff)
	}
	return result{status: http.StatusServiceUnavailable}
}

// store reports whether it has written a value. A random prefix gives each write its own ETag.
func store(key, value, retries string) bool {
	old, conditions := send(http.MethodHead, key, "", nil), make(http.Header)
	switch {
	case retries == "blind":
	case old.status == http.StatusNotFound:
		conditions.Set("If-None-Match", "*")
	case old.status == http.StatusOK:
		conditions.Set("If-Match", old.etag)
	default:
		return false
	}
	switch got := send(http.MethodPut, key, rand.Text()+"\n"+value, conditions); got.status {
	case http.StatusPreconditionFailed, http.StatusConflict:
		return (got.attempts == 1 || retries == "eager") && store(key, value, retries)
	case http.StatusOK:
		return true
	}
	return retries == "hopeful"
}

func main() {
	http.HandleFunc("GET /", func(w http.ResponseWriter, r *http.Request) {
		got := send(http.MethodGet, r.URL.Path, "", nil)
		_, value, _ := strings.Cut(got.content, "\n")
		w.WriteHeader(got.status)
		_, _ = io.WriteString(w, value)
	})
	http.HandleFunc("PUT /", func(w http.ResponseWriter, r *http.Request) {
		if value, err := io.ReadAll(r.Body); err != nil || !store(r.URL.Path, string(value), os.Args[1]) {
			w.WriteHeader(http.StatusInternalServerError)
		}
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
