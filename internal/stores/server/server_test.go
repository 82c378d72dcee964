package server

import (
	"errors"
	"maps"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

type memory map[string][]byte

func (m memory) Get(key string) ([]byte, error) {
	if key == "broken" {
		return nil, errors.New("I/O error")
	}
	if key == "panic" {
		panic("no log")
	}
	return m[key], nil
}
func (m memory) Put(key string, value []byte) error { m[key] = value; return nil }
func (m memory) Delete(key string) error            { delete(m, key); return nil }

func (m memory) Scan(prefix string) (values [][]byte, err error) {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		if strings.HasPrefix(key, prefix) {
			values = append(values, m[key])
		}
	}
	return values, nil
}

func (m memory) Iterate(r Range, visit func(key, value []byte) bool) error {
	if _, err := m.Get(r.From); err != nil {
		return err
	}
	keys := slices.Sorted(maps.Keys(m))
	if r.Reverse {
		slices.Reverse(keys)
	}
	for _, key := range keys {
		if r.Has([]byte(key)) && !visit([]byte(key), m[key]) {
			break
		}
	}
	return nil
}

// forgetful is a store whose iterator finds nothing backwards.
type forgetful struct{ memory }

func (f forgetful) Iterate(r Range, visit func(key, value []byte) bool) error {
	if r.Reverse {
		return nil
	}
	return f.memory.Iterate(r, visit)
}

func TestRequestsTakeEveryWay(t *testing.T) {
	data, seen := memory{"a": []byte("1"), "b": []byte("2"), "c": []byte("3")}, make(map[string]bool)
	h := Store{
		Do:       func(_ []string, _ bool, f func(Txn) error) error { return f(data) },
		Snapshot: func(_ []string, f func(Txn) error) error { return f(forgetful{data}) },
		Writes:   []func(string, []byte) error{func(key string, _ []byte) error { seen[key] = true; return nil }},
	}.handler(func(err error) { t.Error(err) })
	for range 30 {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest("POST", "/scan", strings.NewReader(`{"from":"a","to":"z","limit":2}`)))
		seen[w.Body.String()] = true
		h.ServeHTTP(w, httptest.NewRequest("POST", "/write?key=d", strings.NewReader("4")))
	}
	want := []string{"d", `{"value":{"items":[],"more":true}}`, `{"value":{"items":[{"key":"a","value":1},{"key":"b","value":2}],"more":true}}`}
	if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, want) || data["d"] == nil {
		t.Errorf("saw %q, and Do wrote %q", got, data["d"])
	}
}

func TestFunctions(t *testing.T) {
	var locks Locks
	var fatal []error
	data := memory{"empty": {}, "torn/1": []byte(`"ab`)}
	h := Store{Do: func(keys []string, writes bool, f func(Txn) error) error {
		defer locks.Lock(keys, writes)()
		return f(data)
	}}.handler(func(err error) { fatal = append(fatal, err) })
	for _, c := range []struct {
		path, body string
		status     int
		want       string
	}{
		{"read?key=a", "", 200, "null"},
		{"cas?key=a", "[1,2]", 412, ""},
		{"cas?key=a", "[null,2]", 200, "true"},
		{"read?key=a", "", 200, "2"},
		{"delete?key=a", "", 200, "true"},
		{"read?key=a", "", 200, "null"},
		{"add?key=s", "5", 200, "true"},
		{"add?key=s1", "6", 200, "true"},
		{"list?key=s", "", 200, "[5]"},
		{"txn", `[["r",1,null],["append",1,3],["append",1,4],["r",1,null]]`, 200, `[["r",1,null],["append",1,3],["append",1,4],["r",1,[3,4]]]`},
		{"read?key=empty", "", 200, `""`},
		{"list?key=torn", "", 200, `["\"ab"]`},
		{"txn", "{", 400, ""},
		{"admin/none", "", 404, ""},
		{"read?key=broken", "", 500, ""},
		{"read?key=panic", "", 500, ""},
	} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest("POST", "/"+c.path, strings.NewReader(c.body)))
		if w.Code != c.status || c.want != "" && w.Body.String() != `{"value":`+c.want+"}" {
			t.Errorf("%s %s: got %d %s", c.path, c.body, w.Code, w.Body)
		}
	}
	if len(fatal) != 2 {
		t.Errorf("fatal errors: %v", fatal)
	}
}
