package api

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/node/internal/kv"
	"rift/node/internal/state"
)

// numberOf reads a query parameter that is a whole number; 0 if it is missing.
func numberOf(r *http.Request, name string) (uint64, error) {
	given := r.URL.Query().Get(name)
	if given == "" {
		return 0, nil
	}
	v, err := strconv.ParseUint(given, 10, 64)
	if err != nil {
		return 0, kv.Definite(kv.CodeBadRequest, "%s: %q is not a whole number from 0", name, given)
	}
	return v, nil
}

// flagOf reads a query parameter that is true or false, which is the default.
func flagOf(r *http.Request, name string) (bool, error) {
	given, err := choice(r, name, "false", "true")
	return given == "true", err
}

// rangeOf reads which keys a request is about: those below a prefix, or from one to another, or
// all.
func rangeOf(r *http.Request) (from, to string, err error) {
	query := r.URL.Query()
	if !query.Has("prefix") {
		return query.Get("from"), query.Get("to"), nil
	}
	if query.Has("from") || query.Has("to") {
		return "", "", kv.Definite(kv.CodeBadRequest, "prefix, and from or to: only one of them is allowed")
	}
	from, to = state.Below(query.Get("prefix"))
	return from, to, nil
}

// queryOf reads the parameters of GET /v1/kv.
func queryOf(r *http.Request) (q state.Query, err error) {
	if q.Reading, err = readingOf(r); err != nil {
		return q, err
	}
	if q.From, q.To, err = rangeOf(r); err != nil {
		return q, err
	}
	var limit uint64
	for name, to := range map[string]*uint64{
		"revision": &q.Revision, "limit": &limit,
		"min-revision": &q.MinRevision, "max-revision": &q.MaxRevision,
		"min-create-revision": &q.MinCreated, "max-create-revision": &q.MaxCreated,
	} {
		if *to, err = numberOf(r, name); err != nil {
			return q, err
		}
	}
	q.Limit = int(min(limit, 1<<30))
	for name, to := range map[string]*bool{"keys-only": &q.KeysOnly, "count-only": &q.CountOnly} {
		if *to, err = flagOf(r, name); err != nil {
			return q, err
		}
	}
	if q.Sort, err = choice(r, "sort", sortKeys()...); err != nil {
		return q, err
	}
	order, err := choice(r, "order", "ascending", "descending")
	q.Descending = order == "descending"
	return q, err
}

// sortKeys are the names of orders, the default first.
func sortKeys() []string {
	names := []string{"key"}
	for name := range state.Orders {
		if name != "key" {
			names = append(names, name)
		}
	}
	slices.Sort(names[1:])
	return names
}

// spanOf reads a query parameter that is a duration within limits; 0 if it is missing.
func spanOf(r *http.Request, name string, least, most time.Duration) (time.Duration, error) {
	given := r.URL.Query().Get(name)
	if given == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(given)
	if err != nil || d < least || d > most {
		return 0, kv.Definite(kv.CodeBadRequest, "%s: %q is not a duration from %s to %s, such as 5s", name, given, least, most)
	}
	return d, nil
}

// The limits of a time to live.
const (
	minTTL = time.Millisecond
	maxTTL = 365 * 24 * time.Hour
)

// readingOf reads the parameters consistency and max-stale.
func readingOf(r *http.Request) (how state.Reading, err error) {
	consistency, err := choice(r, "consistency", "linearizable", "serializable", "stale")
	if err != nil {
		return state.Reading{}, err
	}
	how.Serializable = consistency != "linearizable"
	given := r.URL.Query().Get("max-stale")
	if given == "" {
		return how, nil
	}
	if how.MaxStale, err = time.ParseDuration(given); err != nil || how.MaxStale <= 0 {
		return state.Reading{}, kv.Definite(kv.CodeBadRequest, "max-stale: %q is not a duration above 0, such as 500ms", given)
	}
	if r.URL.Query().Has("consistency") {
		return state.Reading{}, kv.Definite(kv.CodeBadRequest, "consistency and max-stale: only one of them is allowed")
	}
	return how, nil
}

// jsonError returns what is wrong with a body. It names the types of this package as the messages
// always have, for whoever compares them.
func jsonError(err error) string {
	return strings.NewReplacer(" api.", " node.", " cluster.M", " node.m", " MemberRequest.", " memberRequest.", "]*string", "]string").Replace(err.Error())
}
