package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state"
)

type itemAnswer struct {
	kv.Item
	ClusterRevision uint64   `json:"cluster_revision"`
	Age             *float64 `json:"age_ms,omitempty"` // see ageOf
}

type writeAnswer struct {
	Key             string `json:"key"`
	KeyEncoding     string `json:"key_encoding,omitempty"`
	Revision        uint64 `json:"revision"` // 0 after a delete, like the next two
	Created         uint64 `json:"create_revision"`
	Version         uint64 `json:"version"`
	Existed         bool   `json:"existed"` // before the write
	ClusterRevision uint64 `json:"cluster_revision"`
	// what the key held before, if that was asked for
	Previous *kv.Item `json:"previous,omitempty"`
}

type listAnswer struct {
	Items    []kv.Item `json:"items"`
	Count    int       `json:"count"`
	More     bool      `json:"more"`
	Revision uint64    `json:"revision"`
	Age      *float64  `json:"age_ms,omitempty"`
}

// ageOf is an age in milliseconds; nil for a linearizable read, and where the node does not know.
func ageOf(age time.Duration) *float64 {
	if age <= 0 {
		return nil
	}
	ms := float64(age.Microseconds()) / 1000
	return &ms
}

// get serves GET /v1/kv/{key}.
func (srv *Server) get(w http.ResponseWriter, r *http.Request) error {
	q, raw, err := keyQueryOf(r)
	if err != nil {
		return err
	}
	found, err := srv.node.Lookup(r.Context(), q.From, q.Reading, q.Revision)
	if err != nil {
		return err
	}
	return WriteItem(w, q.From, found, raw)
}

// keyQueryOf reads the key and the parameters of GET /v1/kv/{key}.
func keyQueryOf(r *http.Request) (q state.Query, raw bool, err error) {
	key, err := keyOf(r)
	q.From, q.To = state.One(key)
	if r.URL.RawQuery == "" {
		return q, false, err
	}
	how, howErr := readingOf(r)
	revision, revisionErr := numberOf(r, "revision")
	raw, rawErr := flagOf(r, "raw")
	q.Reading, q.Revision = how, revision
	return q, raw, cmp.Or(err, howErr, revisionErr, rawErr)
}

// WriteItem answers a read of one key.
func WriteItem(w http.ResponseWriter, key string, found *state.Answer, raw bool) error {
	switch {
	case len(found.Items) == 0:
		return kv.Definite(kv.CodeKeyNotFound, "there is no key %q", key)
	case raw:
		return writeRaw(w, &found.Items[0])
	}
	writeJSON(w, http.StatusOK, itemAnswer{found.Items[0], found.Revision, ageOf(found.Age)})
	return nil
}

// writeRaw answers with nothing but the value, and says the rest in headers.
func writeRaw(w http.ResponseWriter, it *kv.Item) error {
	sandbox(w.Header())
	w.Header().Set("Content-Type", cmp.Or(it.ContentType, "application/octet-stream"))
	w.Header().Set("Rift-Revision", strconv.FormatUint(it.Revision, 10))
	_, _ = w.Write(it.Bytes()) // the client is gone, then
	return nil
}

// list serves GET /v1/kv: the keys below a prefix or in a range, in one consistent read.
func (srv *Server) list(w http.ResponseWriter, r *http.Request) error {
	q, err := queryOf(r)
	if err != nil {
		return err
	}
	a, err := srv.node.Query(r.Context(), q)
	if err != nil {
		return err
	}
	return writeList(w, a)
}

// writeList writes the answer item by item: made as a whole, its text would take several times the
// memory of the values.
func writeList(w http.ResponseWriter, a *state.Answer) error {
	frame, err := json.Marshal(listAnswer{[]kv.Item{}, a.Count, a.More, a.Revision, ageOf(a.Age)})
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	end := bytes.IndexByte(frame, ']') // of the items, which are missing
	_, _ = w.Write(frame[:end])        // what the client does not take is lost, here and below
	var item bytes.Buffer
	text := json.NewEncoder(&item)
	for i := range a.Items {
		item.Reset()
		if i > 0 {
			item.WriteByte(',')
		}
		if err := text.Encode(&a.Items[i]); err != nil {
			return err
		}
		if _, err := w.Write(bytes.TrimSuffix(item.Bytes(), []byte("\n"))); err != nil {
			return nil // the client has gone
		}
	}
	_, _ = w.Write(append(frame[end:], '\n'))
	return nil
}

// put serves PUT /v1/kv/{key}, with an optional condition and time to live.
func (srv *Server) put(w http.ResponseWriter, r *http.Request) error {
	value, err := io.ReadAll(r.Body) // onLeader has bounded it
	if err != nil {
		return kv.Definite(kv.CodeBadRequest, "read the body: %v", err)
	}
	ttl, err := spanOf(r, "ttl", minTTL, maxTTL)
	if err != nil {
		return err
	}
	contentType, err := contentTypeOf(r)
	if err != nil {
		return err
	}
	lease, err := leaseOf(r.URL.Query().Get("lease"), ttl)
	if err != nil {
		return err
	}
	return srv.write(w, r, command.Command{Op: command.OpPut, Value: string(value), Span: ttl, ContentType: contentType, Lease: lease})
}

// contentTypeOf is what the client says that the value is. curl says of everything that it is a
// form.
func contentTypeOf(r *http.Request) (string, error) {
	given := r.Header.Get("Content-Type")
	if given == "application/x-www-form-urlencoded" {
		return "", nil
	}
	return given, checkContentType(given)
}

func checkContentType(given string) error {
	if len(given) > maxContentType || !utf8.ValidString(given) || strings.ContainsFunc(given, unicode.IsControl) {
		return kv.Definite(kv.CodeBadRequest, "content type: longer than %d bytes, or not plain text", maxContentType)
	}
	return nil
}

// remove serves DELETE /v1/kv/{key}, with an optional condition.
func (srv *Server) remove(w http.ResponseWriter, r *http.Request) error {
	return srv.write(w, r, command.Command{Op: command.OpDelete})
}

// removeRange serves DELETE /v1/kv: the keys below a prefix or in a range, at one revision.
func (srv *Server) removeRange(w http.ResponseWriter, r *http.Request) error {
	from, to, err := rangeOf(r)
	previous, previousErr := flagOf(r, "previous")
	ctx, attemptErr := withAttempt(r, false)
	if err := cmp.Or(err, previousErr, attemptErr); err != nil {
		return err
	}
	if from == "" && to == "" { // an unset variable in a script must not delete everything
		return kv.Definite(kv.CodeBadRequest, "prefix, from or to: one is needed and must not be empty; from=%%00 deletes all keys")
	}
	deleted, err := srv.deleteRange(ctx, from, to, previous)
	if err != nil {
		return err
	}
	return writeList(w, deleted)
}

// deleteRange deletes keys, and returns their number. With previous, it also returns their items.
func (srv *Server) deleteRange(ctx context.Context, from, to string, previous bool) (*state.Answer, error) {
	remove := command.Command{Op: command.OpDelete, Key: from, Range: &command.Range{To: to}, Flags: command.WithPrevious.If(previous)}
	done, err := srv.writeTransaction(ctx, &command.Transaction{Then: []command.Command{remove}})
	if err != nil {
		return nil, err
	}
	if done.Txn.Refused != nil {
		return nil, done.Txn.Refused
	}
	deleted := done.Txn.Steps[0].Range
	return &state.Answer{Items: deleted.Items, Count: deleted.Count, Revision: done.Cluster}, nil
}

func (srv *Server) write(w http.ResponseWriter, r *http.Request, c command.Command) (err error) {
	if c.Key, err = keyOf(r); err != nil {
		return err
	}
	if c.Span > 0 && !utf8.ValidString(c.Key) {
		return kv.Definite(kv.CodeBadRequest, "ttl: the key is not valid UTF-8; bind it to a lease instead")
	}
	if err := setCondition(&c, r); err != nil {
		return err
	}
	previous, err := flagOf(r, "previous")
	if err != nil {
		return err
	}
	ctx, err := withAttempt(r, previous)
	if err != nil {
		return err
	}
	results, err := srv.commit(ctx, c)
	if err != nil {
		return err
	}
	done := results[0]
	if !done.Applied {
		return done.Mismatch(c.Key)
	}
	now := done.Written(c.Key)
	answer := writeAnswer{Revision: done.Revision, Created: now.Created, Version: now.Version, Existed: done.Existed, ClusterRevision: done.Cluster}
	answer.Key, answer.KeyEncoding = kv.TextOf(c.Key)
	if from, to := state.One(c.Key); previous && srv.node.Machine.State().MayRead(r.Context(), from, to) == nil {
		answer.Previous = done.Previous(c.Key)
	}
	writeJSON(w, http.StatusOK, answer)
	return nil
}

// setCondition reads prev-value or prev-revision into a command.
func setCondition(c *command.Command, r *http.Request) error {
	query := r.URL.Query()
	switch {
	case query.Has("prev-value") && query.Has("prev-revision"):
		return kv.Definite(kv.CodeBadRequest, "prev-value and prev-revision: only one of them is allowed")
	case query.Has("prev-value"):
		c.Condition, c.PrevValue = command.IfValue, query.Get("prev-value")
	case query.Has("prev-revision"):
		revision, err := strconv.ParseUint(query.Get("prev-revision"), 10, 64)
		if err != nil {
			return kv.Definite(kv.CodeBadRequest, "prev-revision: %q is not a whole number from 0", query.Get("prev-revision"))
		}
		c.Condition, c.PrevRevision = command.IfRevision, revision
	}
	return nil
}
