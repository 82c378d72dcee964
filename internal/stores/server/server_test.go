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
