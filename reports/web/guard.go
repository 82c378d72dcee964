package web

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"net"
	"net/http"
	"strings"

	"rift/internal/base/httphost"
)

// policy allows only the server's own script and style sheet, and forms that are sent to it.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
	"connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// guard refuses requests without access to the store, and sets headers that restrict pages.
//
// Without a token, a request must name this machine as its host. That stops other sites whose names
// point here (DNS rebinding). With a token, such sites do not know it.
func (s *Server) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		switch {
		case s.Token == "" && !httphost.IsLocal(r.Host):
			s.problem(w, http.StatusForbidden, "This server only accepts requests to localhost. "+
				"To open it from other machines, use `rift serve --listen`, which creates a token.")
		case s.Token == "" || s.known(r):
			next.ServeHTTP(w, r)
		case same(r.URL.Query().Get("token"), s.Token) && r.Method == http.MethodGet:
			s.remember(w, r)
		default:
			s.problem(w, http.StatusUnauthorized, "The token is missing or wrong. Open the URL that `rift serve` printed, which ends in ?token=…")
		}
	})
}

// same compares two tokens in constant time.
func same(given, wanted string) bool {
	a, b := sha256.Sum256([]byte(given)), sha256.Sum256([]byte(wanted))
	return subtle.ConstantTimeCompare(a[:], b[:]) == 1
}

// pass returns the cookie's value. It proves that the browser had the token, but does not reveal
// it.
func (s *Server) pass() string {
	mac := hmac.New(sha256.New, []byte(s.Token))
	mac.Write([]byte("rift serve"))
	return hex.EncodeToString(mac.Sum(nil))
}

// cookieName returns a name with the port, since browsers send cookies to all ports of a host.
func cookieName(r *http.Request) string {
	_, port, _ := net.SplitHostPort(r.Host)
	return "rift" + port
}

func (s *Server) known(r *http.Request) bool {
	c, err := r.Cookie(cookieName(r))
	return err == nil && same(c.Value, s.pass())
}

// remember sets the browser's cookie, and redirects to the address without the token.
func (s *Server) remember(w http.ResponseWriter, r *http.Request) {
	http.SetCookie(w, &http.Cookie{Name: cookieName(r), Value: s.pass(), Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode, MaxAge: 90 * 24 * 3600})
	q := r.URL.Query()
	q.Del("token")
	to := *r.URL
	to.Scheme, to.Host, to.RawQuery = "", "", q.Encode()
	to.Path = "/" + strings.TrimLeft(to.Path, `/\`) // "//other.site" would redirect to that site
	to.RawPath = ""
	http.Redirect(w, r, to.String(), http.StatusSeeOther)
}
