package api

import (
	"net/http"

	"rift/node/internal/kv"
)

var crossOrigin http.CrossOriginProtection

// checkOrigin refuses a write that a browser sends for a page of another origin. Otherwise any site
// that an operator visits could change a cluster that has no authentication.
func checkOrigin(r *http.Request) error {
	if crossOrigin.Check(r) != nil {
		return kv.Definite(kv.CodePermissionDenied, "Origin: a page from %q may not write to this node; only its own console may", r.Header.Get("Origin"))
	}
	return nil
}

// sandbox keeps a browser from running a stored value as a page with the console's origin.
func sandbox(h http.Header) {
	h.Set("Content-Security-Policy", "sandbox; default-src 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
}
