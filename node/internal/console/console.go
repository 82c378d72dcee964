// Package console is the web page of the reference node and its gateway.
//
// The page is an ordinary client of the HTTP API and has no rights of its own. It is served as one
// document, so its Content-Security-Policy can name the script by its hash. Allowing scripts by
// origin would not do, since the node also serves stored values with any content type.
//
// To add a view, write a script that adds an entry to views (see assets/app.js), and list it in
// scripts.
package console

import (
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"net/http"
	"strings"
	"sync"
	"time"
)

//go:embed assets
var assets embed.FS

// scripts are joined into one module. The order of the views is their order in the navigation.
var scripts = []string{
	"dom.js", "format.js", "api.js", "dialog.js", "app.js", "session.js",
	"shards.js", "cluster.js", "keys.js", "key.js", "leases.js", "watches.js", "access.js",
}

type document struct{ html, policy, etag string }

// The page, for each kind of server. It expects the API at the relative URL "v1/".
var (
	ForNode    = handler("node")
	ForGateway = handler("gateway") // of a cluster without shards
	ForShards  = handler("shards")
)

func handler(server string) http.HandlerFunc {
	page := sync.OnceValue(func() document { return build(server) })
	return func(w http.ResponseWriter, r *http.Request) { page().serve(w, r) }
}

func build(server string) document {
	style, script := join("console.css"), join(scripts...)
	html := strings.NewReplacer("{{style}}", style, "{{script}}", script, "{{server}}", server).Replace(join("index.html"))
	policy := []string{
		"default-src 'none'",
		"script-src 'sha256-" + hash(script) + "'",
		"style-src 'sha256-" + hash(style) + "'",
		"connect-src 'self'",
		"img-src data:", // the icon
		"base-uri 'none'",
		"form-action 'none'",
		"frame-ancestors 'none'",
		// These two make the browser refuse to parse any string as markup.
		"require-trusted-types-for 'script'",
		"trusted-types 'none'",
	}
	return document{html, strings.Join(policy, "; "), `"` + hash(html) + `"`}
}

func (p document) serve(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", p.policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", "no-cache")
	h.Set("ETag", p.etag)
	http.ServeContent(w, r, "", time.Time{}, strings.NewReader(p.html))
}

// join returns the contents of the named assets.
func join(names ...string) string {
	var all strings.Builder
	for _, name := range names {
		b, err := assets.ReadFile("assets/" + name)
		if err != nil {
			panic(err) // the names are constants
		}
		all.Write(b)
	}
	return all.String()
}

func hash(s string) string {
	sum := sha256.Sum256([]byte(s))
	return base64.StdEncoding.EncodeToString(sum[:])
}
