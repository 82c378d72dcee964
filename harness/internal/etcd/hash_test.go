package etcd

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

// TestAMembersHash has the answers of members to each other, as etcd 3.4 to 3.7 write them.
func TestAMembersHash(t *testing.T) {
	for _, tc := range []struct{ answer, hash, wrong string }{
		{`{"header":{"revision":3},"hash":3407656708,"compact_revision":-1}`, "cb1cb704", ""},
		{`{"header":{"revision":3},"hash":1,"compact_revision":-1,"hash_revision":2}`, "00000001", ""},
		{`{"header":{"revision":9},"hash":1,"compact_revision":5}`, "", "up to 5 are compacted"},
		{`{"header":{"revision":9}}`, "", "has no hash"},
		{`future revision`, "", "unexpected JSON"},
	} {
		c := etcdAt(t, func(w http.ResponseWriter, r *http.Request) {
			body, err := io.ReadAll(r.Body)
			if err != nil || r.Method+" "+r.URL.Path != "GET /members/hashkv" || string(body) != `{"revision":3}` {
				t.Errorf("asked %s %s %s: %v", r.Method, r.URL.Path, body, err)
			}
			fmt.Fprint(w, tc.answer)
		})
		hash, err := hashAt(t.Context(), c.Connection, 3)
		if hash != tc.hash || (err == nil) != (tc.wrong == "") || err != nil && !strings.Contains(err.Error(), tc.wrong) {
			t.Errorf("%s: %q, %v; want %q", tc.answer, hash, err, tc.hash)
		}
	}
}

func TestADigestCoversTheKeysAndNotTheHeader(t *testing.T) {
	digest := func(response string) string {
		c := etcdAt(t, func(w http.ResponseWriter, r *http.Request) {
			const want = `{"key":"AA==","range_end":"AA==","revision":"300","serializable":true,"keys_only":true,"min_mod_revision":"200"}`
			if body, err := io.ReadAll(r.Body); err != nil || string(body) != want {
				t.Errorf("requested %s: %v", body, err)
			}
			fmt.Fprint(w, response)
		})
		got, err := c.digest(t.Context(), 300)
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	const response = `{"header":{"revision":"310"},"kvs":[{"key":"YQ==","mod_revision":"300","version":"2"}],"count":"7"}`
	for old, same := range map[string]bool{"310": true, "300": false, `"2"`: false, `"7"`: false} {
		changed := strings.Replace(response, old, strings.Replace(old, old[1:2], "9", 1), 1)
		if (digest(changed) == digest(response)) != same {
			t.Errorf("the digest of %s must be the same: %t", changed, same)
		}
	}
}
