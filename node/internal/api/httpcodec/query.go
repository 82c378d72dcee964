package httpcodec

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/internal/base/cli/nearest"
	"rift/node/internal/api/request"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
	"rift/node/internal/state"
)

// maxTimeout is the longest timeout that a client may request.
const maxTimeout = time.Minute

// ProfileRoute is the route of the Go profiles.
const ProfileRoute = "GET /debug/pprof/{name...}"

// commonParameters are the query parameters that every route accepts.
var commonParameters = []string{"forward", "timeout"}

// routeParameters are the other query parameters, by route.
var routeParameters = map[string][]string{
	"GET /v1/kv": {
		"prefix", "from", "to", "consistency", "max-stale", "revision", "limit", "keys-only", "count-only",
		"min-revision", "max-revision", "min-create-revision", "max-create-revision", "sort", "order",
	},
	"GET /v1/kv/{key...}":      {"consistency", "max-stale", "revision", "raw"},
	"PUT /v1/kv/{key...}":      {"prev-value", "prev-revision", "previous", "ttl", "lease"},
	"DELETE /v1/kv/{key...}":   {"prev-value", "prev-revision", "previous"},
	"GET /v1/watch":            {"key", "prefix", "from", "to", "revision", "previous", "stream", "progress", "wait"},
	"GET /v1/history":          {"key", "revision", "limit", "consistency", "max-stale"},
	"GET /v1/cluster":          {"local"},
	"GET /v1/watches":          {"local"},
	"GET /v1/members":          {"consistency"},
	"GET /v1/backup":           {"consistency", "max-stale"},
	"POST /v1/init":            {"listen"},
	"POST /v1/leader/transfer": {"to"},
	"POST /v1/compact":         {"revision"},
	"POST /v1/leases":          {"ttl"},
	"PUT /v1/leases/{id}":      {"ttl"},
	"DELETE /v1/kv":            {"prefix", "from", "to", "previous"},
	"PUT /v1/sessions/{id}":    {"ttl"},
	"POST /v1/sessions":        {"ttl"},

	"POST /v1/sessions/{id}/keepalive": {"ttl"},
}

// CheckQuery rejects a query with an unknown, malformed or repeated parameter. Ignoring it would be
// dangerous, since it may be the condition of a write.
func CheckQuery(route, rawQuery string) error {
	// A request without a route has its own error, and pprof checks its own parameters.
	if rawQuery == "" || route == "" || route == ProfileRoute {
		return nil
	}
	query, err := url.ParseQuery(rawQuery)
	if err != nil {
		return kv.Definite(kv.CodeBadRequest, "invalid query: %v; percent-encode the values", err)
	}
	allowed := slices.Concat(routeParameters[route], commonParameters)
	for _, name := range slices.Sorted(maps.Keys(query)) {
		if !slices.Contains(allowed, name) {
			return kv.Definite(kv.CodeBadRequest, "%s", unknownName("parameter", name, allowed))
		}
		if count := len(query[name]); count > 1 {
			return kv.Definite(kv.CodeBadRequest, "parameter %s is given %d times: must be given at most once", name, count)
		}
	}
	return nil
}

// unknownName describes an unknown name. It truncates a long name first, to bound the cost of
// finding a suggestion.
func unknownName(kind, name string, allowed []string) string {
	name = fmt.Sprintf("%.64s", name)
	return fmt.Sprintf("unknown %s %q%s", kind, name, nearest.Hint(name, allowed))
}

// Choice returns a query parameter that has one of the given values; the first is the default.
func Choice(r *http.Request, name string, allowed ...string) (string, error) {
	given := r.URL.Query().Get(name)
	if given == "" {
		return allowed[0], nil
	}
	if !slices.Contains(allowed, given) {
		return "", kv.Definite(kv.CodeBadRequest, "invalid %s %q: must be one of %s", name, given, strings.Join(allowed, ", "))
	}
	return given, nil
}

// Uint parses a query parameter as a non-negative integer. The default is 0.
func Uint(r *http.Request, name string) (uint64, error) {
	given := r.URL.Query().Get(name)
	if given == "" {
		return 0, nil
	}
	v, err := strconv.ParseUint(given, 10, 64)
	if err != nil {
		return 0, kv.Definite(kv.CodeBadRequest, "invalid %s %q: must be a non-negative integer", name, given)
	}
	return v, nil
}

// Bool parses a query parameter as true or false. The default is false.
func Bool(r *http.Request, name string) (bool, error) {
	given, err := Choice(r, name, "false", "true")
	return given == "true", err
}

// Duration parses a query parameter as a duration within limits. The default is 0.
func Duration(r *http.Request, name string, least, most time.Duration) (time.Duration, error) {
	given := r.URL.Query().Get(name)
	if given == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(given)
	if err != nil || d < least || d > most {
		return 0, kv.Definite(kv.CodeBadRequest, "invalid %s %q: must be a duration from %s to %s, such as 5s", name, given, least, most)
	}
	return d, nil
}

// Timeout returns how long a request may take.
func Timeout(r *http.Request) (time.Duration, error) {
	if ms, err := strconv.ParseInt(r.Header.Get(peers.HeaderTimeout), 10, 64); err == nil {
		return min(time.Duration(ms)*time.Millisecond, maxTimeout), nil
	}
	given := r.URL.Query().Get("timeout")
	if given == "" {
		return kv.DefaultTimeout, nil
	}
	d, err := time.ParseDuration(given)
	if err != nil || d <= 0 || d > maxTimeout {
		return 0, kv.Definite(kv.CodeBadRequest, "invalid timeout %q: must be a positive duration of at most %s, such as 500ms", given, maxTimeout)
	}
	return d, nil
}

// ParseKey returns the key in the path of a request.
func ParseKey(r *http.Request) (string, error) {
	return r.PathValue("key"), request.CheckKey(r.PathValue("key"))
}

// ParseRange parses the parameters prefix, from and to. The default is all keys.
func ParseRange(r *http.Request) (from, to string, err error) {
	query := r.URL.Query()
	if !query.Has("prefix") {
		return query.Get("from"), query.Get("to"), nil
	}
	if query.Has("from") || query.Has("to") {
		return "", "", kv.Definite(kv.CodeBadRequest, "prefix cannot be combined with from or to")
	}
	from, to = state.Below(query.Get("prefix"))
	return from, to, nil
}

// ParseReading reads the parameters consistency and max-stale.
func ParseReading(r *http.Request) (how state.Reading, err error) {
	consistency, err := Choice(r, "consistency", "linearizable", "serializable", "stale")
	if err != nil {
		return state.Reading{}, err
	}
	how.Serializable = consistency != "linearizable"
	given := r.URL.Query().Get("max-stale")
	if given == "" {
		return how, nil
	}
	if how.MaxStale, err = time.ParseDuration(given); err != nil || how.MaxStale <= 0 {
		return state.Reading{}, kv.Definite(kv.CodeBadRequest, "invalid max-stale %q: must be a positive duration, such as 500ms", given)
	}
	if r.URL.Query().Has("consistency") {
		return state.Reading{}, kv.Definite(kv.CodeBadRequest, "consistency and max-stale are mutually exclusive")
	}
	return how, nil
}

// ParseQuery reads the parameters of GET /v1/kv.
func ParseQuery(r *http.Request) (q state.Query, err error) {
	if q.Reading, err = ParseReading(r); err != nil {
		return q, err
	}
	if q.From, q.To, err = ParseRange(r); err != nil {
		return q, err
	}
	var limit uint64
	for name, to := range map[string]*uint64{
		"revision": &q.Revision, "limit": &limit,
		"min-revision": &q.MinRevision, "max-revision": &q.MaxRevision,
		"min-create-revision": &q.MinCreated, "max-create-revision": &q.MaxCreated,
	} {
		if *to, err = Uint(r, name); err != nil {
			return q, err
		}
	}
	q.Limit = int(min(limit, 1<<30))
	for name, to := range map[string]*bool{"keys-only": &q.KeysOnly, "count-only": &q.CountOnly} {
		if *to, err = Bool(r, name); err != nil {
			return q, err
		}
	}
	if q.Sort, err = Choice(r, "sort", request.SortKeys()...); err != nil {
		return q, err
	}
	order, err := Choice(r, "order", "ascending", "descending")
	q.Descending = order == "descending"
	return q, err
}

// ParseKeyQuery reads the key and the parameters of GET /v1/kv/{key}.
func ParseKeyQuery(r *http.Request) (q state.Query, raw bool, err error) {
	key, err := ParseKey(r)
	q.From, q.To = state.One(key)
	if r.URL.RawQuery == "" {
		return q, false, err
	}
	how, howErr := ParseReading(r)
	revision, revisionErr := Uint(r, "revision")
	raw, rawErr := Bool(r, "raw")
	q.Reading, q.Revision = how, revision
	return q, raw, cmp.Or(err, howErr, revisionErr, rawErr)
}
