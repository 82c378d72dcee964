package node

import (
	"bytes"
	"encoding/json"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
	"rift/node/internal/state"
	"rift/node/internal/watch"
)

// as sends a request with a token and returns its answer's code: "ok", or that of the error.
func (c *testCluster) as(token, id, method, target, body string) string {
	c.t.Helper()
	r, err := http.NewRequestWithContext(c.t.Context(), method, "http://"+c.configs[id].HTTPAddr+target, bytes.NewBufferString(body))
	if err != nil {
		c.t.Fatal(err)
	}
	r.Close = true
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := c.net.client.Do(r)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		return "ok"
	}
	var failed errorAnswer
	if err := json.NewDecoder(response.Body).Decode(&failed); err != nil || failed.Error == nil || response.StatusCode < 500 && !failed.Error.Definite {
		c.t.Errorf("%s %s: the answer with status %d is no definite error: %v", method, target, response.StatusCode, err)
		return response.Status
	}
	return string(failed.Error.Code)
}

// login gets a token.
func (c *testCluster) login(id, user string) string {
	c.t.Helper()
	var got loginAnswer
	a := c.must(id, "POST", "/v1/auth/token", `{"user":"`+user+`","password":"`+user+`"}`)
	if err := json.Unmarshal([]byte(a.body), &got); err != nil {
		c.t.Fatal(err)
	}
	return got.Token
}

// guard gives a cluster the users and roles of docs/node/security.md.
func (c *testCluster) guard() {
	c.t.Helper()
	for _, request := range [][2]string{
		{"users/root", `{"password":"root","roles":["root"]}`},
		{"roles/core", `{"permissions":[{"prefix":"","access":"read"},{"prefix":"status/","access":"write"},{"prefix":"users/","access":"write"}]}`},
		{"roles/entry", `{"permissions":[{"prefix":"entry/{user}/","access":"read"}]}`},
		{"users/carl", `{"password":"carl","roles":["core"]}`},
		{"users/ann", `{"password":"ann","roles":["entry"]}`},
	} {
		c.must("n2", "PUT", "/v1/auth/"+request[0], request[1])
	}
	c.must("n1", "PUT", "/v1/kv/entry%2Fann%2Fphone", "12")
	c.must("n2", "POST", "/v1/auth/enable", "")
}

func TestUsersMayDoWhatTheirRolesSay(t *testing.T) {
	c := newCluster(t, 3, nil)
	c.guard()
	tokens := map[string]string{"": "", "root": c.login("n1", "root"), "carl": c.login("n2", "carl"), "ann": c.login("n3", "ann")}
	const denied, unknown = string(kv.CodePermissionDenied), string(kv.CodeUnauthenticated)
	for _, test := range []struct{ user, method, target, body, want string }{
		{"", "GET", "/v1/kv/entry%2Fann%2Fphone", "", unknown},
		{"", "PUT", "/v1/kv/x", "1", unknown},
		{"", "GET", "/key/x", "", unknown},
		{"", "POST", "/key", `{"a":"1"}`, unknown},
		{"", "GET", "/v1/auth/users", "", unknown},
		{"", "DELETE", "/v1/members/n3", "", unknown},
		{"", "POST", "/join", `{"id":"n9","addr":"127.0.0.1:9"}`, unknown},
		{"", "GET", "/v1/status", "", "ok"},
		{"ann", "GET", "/v1/kv/entry%2Fann%2Fphone", "", "ok"},
		{"ann", "GET", "/key/entry%2Fann%2Fphone", "", "ok"},
		{"ann", "GET", "/v1/kv?prefix=entry/ann/", "", "ok"},
		{"ann", "GET", "/v1/kv?prefix=entry/", "", denied},
		{"ann", "GET", "/v1/kv?consistency=stale", "", denied},
		{"ann", "PUT", "/v1/kv/entry%2Fann%2Fphone", "13", denied},
		{"ann", "POST", "/v1/leader/transfer", "", denied},
		{"ann", "POST", "/v1/txn", `{"then":[{"op":"get","key":"entry/ann/phone"}]}`, "ok"},
		{"ann", "POST", "/v1/txn", `{"compare":[{"key":"secret","exists":true}],"then":[{"op":"get","key":"entry/ann/phone"}]}`, denied},
		{"ann", "PUT", "/v1/auth/users/ann", `{"roles":["root"]}`, denied},
		{"ann", "PUT", "/v1/auth/users/carl", `{"password":"x"}`, denied},
		{"carl", "GET", "/v1/kv", "", "ok"},
		{"carl", "PUT", "/v1/kv/status%2Fn1", "up", "ok"},
		{"carl", "PUT", "/v1/kv/x", "1", denied},
		{"carl", "POST", "/key", `{"status/a":"1","x":"1"}`, denied},
		{"carl", "POST", "/key", `{"status/a":"1","users/x":"1"}`, "ok"},
		{"carl", "POST", "/v1/txn", `{"then":[{"op":"put","key":"status/a","value":"2"},{"op":"put","key":"x","value":"2"}]}`, denied},
		{"carl", "POST", "/v1/txn", `{"then":[{"op":"put","key":"status/a","value":"2"},{"op":"get","key":"x"}]}`, "ok"},
		{"root", "PUT", "/v1/kv/x", "1", "ok"},
		{"root", "GET", "/v1/auth/users", "", "ok"},
		{"root", "GET", "/v1/auth/roles", "", "ok"},
		{"root", "DELETE", "/v1/auth/users/root", "", string(kv.CodeOperationRefused)},
		{"root", "DELETE", "/v1/auth/users/nobody", "", string(kv.CodeUnknownUser)},
		{"root", "PUT", "/v1/auth/users/ann/roles/none", "", string(kv.CodeUnknownRole)},
		{"root", "PUT", "/v1/auth/roles/bad", `{"permissions":[{"key":"a"}]}`, string(kv.CodeBadRequest)},
		{"ann", "PUT", "/v1/auth/users/ann", `{"password":"new"}`, "ok"},
		{"ann", "GET", "/v1/kv/entry%2Fann%2Fphone", "", unknown},
	} {
		for _, id := range c.ids {
			var got string
			nodetest.Await(t, "an answer without an election", func() bool {
				got = c.as(tokens[test.user], id, test.method, test.target, test.body)
				return got != string(kv.CodeNoLeader) && got != string(kv.CodeLeadershipLost)
			})
			if got != test.want {
				t.Errorf("%q: %s %s %s on %s: %s, want %s", test.user, test.method, test.target, test.body, id, got, test.want)
			}
			if test.target == "/v1/auth/users/ann" && test.want == "ok" {
				break // the token is void from here on
			}
		}
	}
}

// TestARevokedRightIsGoneAtOnce has clients write through all nodes while the right to is taken
// from them, and given back.
func TestARevokedRightIsGoneAtOnce(t *testing.T) {
	c := newCluster(t, 3, nil)
	c.guard()
	root, carl := c.login("n1", "root"), c.login("n1", "carl")
	var turn atomic.Int64 // even: the right stands; odd: it is gone; negative: it is being changed
	var done atomic.Bool
	var during, refused, allowed atomic.Int64
	var clients sync.WaitGroup
	for _, id := range c.ids {
		for _, request := range [][2]string{{"PUT", "/v1/kv/status%2F" + id}, {"GET", "/v1/kv/status%2Fn1"}} {
			clients.Go(func() {
				for !done.Load() {
					before := turn.Load()
					got := c.as(carl, id, request[0], request[1], "1")
					// on a busy machine
					hindered := got == string(kv.CodeLeadershipLost) || got == string(kv.CodeNoLeader) || got == string(kv.CodeTimeout)
					if before < 0 || turn.Load() != before || hindered {
						during.Add(1)
						continue
					}
					switch {
					case before%2 == 0 && (got == "ok" || got == string(kv.CodeKeyNotFound)):
						allowed.Add(1)
					case before%2 == 1 && got == string(kv.CodePermissionDenied):
						refused.Add(1)
					default:
						t.Errorf("turn %d: %s %s on %s: %s", before, request[0], request[1], id, got)
						return
					}
				}
			})
		}
	}
	for i := range int64(20) {
		turn.Store(-1)
		method := []string{"PUT", "DELETE"}[i%2]
		nodetest.Await(t, "the right changes", func() bool { return c.as(root, c.ids[i%3], method, "/v1/auth/users/carl/roles/core", "") == "ok" })
		turn.Store(i)
		before := refused.Load() + allowed.Load()
		nodetest.Await(t, "some requests", func() bool { return refused.Load()+allowed.Load() > before+10 || t.Failed() })
	}
	done.Store(true)
	clients.Wait()
	t.Logf("%d allowed, %d refused, %d while it changed", allowed.Load(), refused.Load(), during.Load())
}

// TestAWatchEndsWithTheRightToRead takes the right from somebody who watches.
func TestAWatchEndsWithTheRightToRead(t *testing.T) {
	c := newCluster(t, 1, nil)
	for _, request := range [][2]string{{"users/root", `{"password":"root","roles":["root"]}`}, {"roles/r", `{"permissions":[{"prefix":"a/","access":"read"}]}`}, {"users/ann", `{"password":"ann","roles":["r"]}`}} {
		c.must("n1", "PUT", "/v1/auth/"+request[0], request[1])
	}
	c.must("n1", "POST", "/v1/auth/enable", "")
	root, ann := c.login("n1", "root"), state.WithToken(t.Context(), c.login("n1", "ann"))
	var want watch.Request
	if _, err := c.nodes["n1"].Watch(ann, want); kv.ErrorOf(err).Code != kv.CodePermissionDenied {
		t.Error("watches everything:", err)
	}
	want.From, want.To = state.Below("a/")
	w, err := c.nodes["n1"].Watch(ann, want)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	for _, test := range []struct {
		method string
		want   kv.Code
	}{{"PUT", ""}, {"DELETE", kv.CodePermissionDenied}} {
		if got := c.as(root, "n1", test.method, "/v1/auth/users/ann/roles/r", ""); got != "ok" {
			t.Fatal(got)
		}
		if got := c.as(root, "n1", "PUT", "/v1/kv/a%2Fb", "1"); got != "ok" {
			t.Fatal(got)
		}
		events, err := w.Next(ann)
		if (err == nil) != (test.want == "") || err != nil && kv.ErrorOf(err).Code != test.want {
			t.Errorf("after the %s: %+v, %v", test.method, events, err)
		}
	}
}

// TestStrangersCannotJoin has nodes without the join token, or with another, ask to be let in.
func TestStrangersCannotJoin(t *testing.T) {
	token := "secret"
	c := newCluster(t, 3, func(config *Config) { config.JoinToken = token })
	if got := c.as("", "n1", "POST", "/join", `{"id":"n9","addr":"127.0.0.1:9"}`); got != string(kv.CodeUnauthenticated) {
		t.Error(got)
	}
	for _, token = range []string{"", "guessed"} {
		stranger := nodetest.Config("stranger" + token)
		stranger.Join = []string{c.configs["n2"].HTTPAddr}
		n := c.add(stranger)
		err := <-n.Failed()
		if e := kv.ErrorOf(err); e.Code != kv.CodeUnauthenticated {
			t.Errorf("with the token %q: %v", token, err)
		}
		c.crash(stranger.ID)
	}
	c.must("n1", "PUT", "/v1/kv/x", "1") // and writes go on
}
