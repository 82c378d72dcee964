// Command lister is a single server that publishes each write in S3 with a copy, and lists its keys
// when it starts. Its argument is careful, or names a bug: first-page takes one page for the whole
// listing, and trusts-200 does not read the response to a copy.
package main

import (
	"encoding/xml"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
)

// send returns the body of a response, and whether its status is 200.
func send(method, path, body string, header http.Header) (string, bool) {
	request, _ := http.NewRequest(method, os.Getenv("AWS_ENDPOINT_URL")+"/data"+path, strings.NewReader(body)) // it is valid
	request.Header = header
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", false
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return string(text), err == nil && response.StatusCode == http.StatusOK
}

var keys sync.Map

func list() {
	for marker, more := "", true; more; {
		var page struct {
			IsTruncated bool
			Keys        []string `xml:"Contents>Key"`
		}
		if text, ok := send("GET", "?prefix=live/&marker="+marker, "", nil); !ok || xml.Unmarshal([]byte(text), &page) != nil {
			continue
		}
		for _, marker = range page.Keys {
			keys.Store(strings.TrimPrefix(marker, "live"), true)
		}
		more = page.IsTruncated && os.Args[1] != "first-page"
	}
}

func read(w http.ResponseWriter, r *http.Request) {
	if _, known := keys.Load(r.URL.Path); !known {
		w.WriteHeader(http.StatusNotFound)
	} else if value, ok := send("GET", "/live"+r.URL.Path, "", nil); ok {
		_, _ = io.WriteString(w, value)
	} else if strings.Contains(value, "NoSuchKey") {
		w.WriteHeader(http.StatusNotFound)
	} else {
		w.WriteHeader(http.StatusInternalServerError)
	}
}

func write(w http.ResponseWriter, r *http.Request) {
	value, _ := io.ReadAll(r.Body) // the client is local
	keys.Store(r.URL.Path, true)
	if _, ok := send("PUT", "/draft"+r.URL.Path, string(value), nil); ok {
		result, ok := send("PUT", "/live"+r.URL.Path, "", http.Header{"X-Amz-Copy-Source": {"data/draft" + r.URL.Path}})
		if ok && (os.Args[1] == "trusts-200" || !strings.Contains(result, "<Error>")) {
			return
		}
	}
	w.WriteHeader(http.StatusInternalServerError)
}

func main() {
	list()
	http.HandleFunc("GET /", read)
	http.HandleFunc("PUT /", write)
	log.Fatal(http.ListenAndServe(":8080", nil))
}
