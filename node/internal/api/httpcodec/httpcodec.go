// Package httpcodec parses the requests of the HTTP API and writes its responses. Nodes and
// gateways both use it, so a client cannot tell them apart. It keeps no state.
package httpcodec

import (
	"net/http"
	"path"
	"strings"

	"rift/internal/base/httphost"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
)

// Hosts are the names by which clients may reach a server, besides localhost and IP addresses.
type Hosts struct {
	Names     []string               // with or without ports
	Certified func(name string) bool // whether the server's certificate has a name; may be nil
}

// accepts reports whether a request's Host header names this server.
func (h Hosts) accepts(host string) bool {
	return host == peers.Host || httphost.IsKnown(host, h.Names...) || h.Certified != nil && h.Certified(httphost.Name(host))
}

// Strict returns a handler that serves the routes of mux to requests for one of the hosts, and
// rejects all other requests. Wrap turns a function that returns the rejection into a handler.
func Strict(mux *http.ServeMux, hosts Hosts, wrap func(func(http.ResponseWriter, *http.Request) error) http.Handler) http.Handler {
	mux.Handle("/", wrap(func(_ http.ResponseWriter, r *http.Request) error {
		for _, method := range []string{"GET", "PUT", "POST", "DELETE"} {
			if _, pattern := mux.Handler(&http.Request{Method: method, URL: r.URL, Host: r.Host}); pattern != "" && pattern != "/" {
				return kv.Definite(kv.CodeMethodNotAllowed, "%s does not allow the method %s", r.URL.Path, r.Method)
			}
		}
		return kv.Definite(kv.CodeNotFound, "no such route: %s", r.URL.Path)
	}))
	unclean := wrap(func(_ http.ResponseWriter, r *http.Request) error {
		return kv.Definite(kv.CodeBadRequest, "invalid path %q: must not have empty, . or .. segments; percent-encode them in keys", r.URL.EscapedPath())
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		setBodyDeadline(w, r)
		if !hosts.accepts(r.Host) { // without wrap, which would add the leader's address
			WriteError(w, kv.Definite(kv.CodePermissionDenied,
				"unknown host %q: use an IP address, or start the server with -allow-host %s", r.Host, httphost.Name(r.Host)))
			return
		}
		// The mux would redirect such a path, and clients would then repeat a PUT as a GET.
		if p := r.URL.EscapedPath(); p != "/" && path.Clean(p) != strings.TrimSuffix(p, "/") {
			unclean.ServeHTTP(w, r)
			return
		}
		mux.ServeHTTP(w, r)
	})
}

var crossOrigin http.CrossOriginProtection

// CheckOrigin refuses a write that a browser sends for a page of another origin. Otherwise any site
// that an operator visits could change a cluster that has no authentication.
func CheckOrigin(r *http.Request) error {
	if crossOrigin.Check(r) != nil {
		return kv.Definite(kv.CodePermissionDenied,
			"cross-origin write from %q refused: only this node's own console may write from a browser", r.Header.Get("Origin"))
	}
	return nil
}
