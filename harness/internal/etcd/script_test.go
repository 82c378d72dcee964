package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
)

// exchange is an expected request and its answer.
type exchange struct {
	path, has string // the request's path below /v3/ unless it may be any, and a part of its body
	reply     http.HandlerFunc
}

// turn is an operation, the requests that it must make, and its value, or "fail" or "info".
type turn struct {
	f, value, want string
	exchanges      []exchange
}

func silence(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func TestOperationsOfSeveralRequests(t *testing.T) {
	granted := exchange{"lease/grant", `"360000"`, answer(`{"ID":"7"}`)}
	locked := exchange{"lock/lock", `"lease":"7"`, answer(`{"header":{"revision":"4"},"key":"YQ=="}`)}
	noLeader := gatewayError(503, 14, "etcdserver: no leader")
	newest := exchange{"kv/range", "", answer(`{"header":{"revision":"5"}}`)}
	signedIn := exchange{"auth/authenticate", `"name":"k"`, answer(`{"token":"t"}`)}
	const created = `{"result":{"created":true}}`
	for name, turns := range map[string][]turn{
		"a lock is held until a release succeeds": {
			{"release", "", "fail", nil},
			{"acquire", "", "4", []exchange{granted, locked}},
			{"release", "", "fail", []exchange{{"lock/unlock", "", noLeader}}},
			{"acquire", "", "fail", nil},
			{"release", "", "", []exchange{{"lock/unlock", `{"key":"YQ=="}`, answer(`{}`)}}},
			{"acquire", "", "4", []exchange{locked}},
		},
		"a waiter leaves the queue": {
			{"acquire", "", "fail", []exchange{granted, {"lock/lock", "", silence}, {"lease/revoke", `"7"`, answer(`{}`)}}},
			{"acquire", "", "info", []exchange{granted, {"lock/lock", "", noLeader}, {"lease/revoke", `"7"`, noLeader}}},
		},
		"an election": {
			{"leader", "", "null", []exchange{{"election/leader", "", gatewayError(500, 2, "election: no leader")}}},
			{"leader", "", "fail", []exchange{{"election/leader", "", noLeader}}},
			{"campaign", "", "3", []exchange{granted, {"election/campaign", `"7"`, answer(`{"leader":{"rev":"3"}}`)}}},
			{"leader", "", "3", []exchange{{"election/leader", "", answer(`{"kv":{"create_revision":"3","mod_revision":"4"}}`)}}},
			{"resign", "", "", []exchange{{"election/resign", `{"leader":{"rev":"3"}}`, answer(`{}`)}}},
		},
		"a user signs in when the node wants a token": {
			{"use-right", `"read"`, "false", append(slices.Repeat([]exchange{{"", "", answer(`{}`)}}, 7),
				exchange{"kv/range", "", gatewayError(400, 3, noUser)}, signedIn, exchange{"kv/range", "", gatewayError(403, 7, permissionDenied)})},
			{"set-right", "false", "false", []exchange{{"auth/user/revoke", `"role":"k"`, gatewayError(400, 9, roleNotGranted)}}},
			{"guarded-write", "7", "true", []exchange{{"kv/put", "", gatewayError(401, 16, invalidToken)}, signedIn, {"kv/put", "", answer(`{}`)}}},
			{"guarded-write", "8", "fail", []exchange{{"kv/put", "", gatewayError(400, 3, oldPermissions)}}},
			{"guarded-write", "9", "info", []exchange{{"kv/put", "", gatewayError(503, 14, "etcdserver: request timed out")}}},
		},
		"a lease is rounded up": {
			{"put-ttl", `[1,"1.2s"]`, `[1,"1.2s"]`, []exchange{{"lease/grant", `"2"`, granted.reply}, {"kv/put", `"lease":"7"`, answer(`{}`)}}},
		},
		"a read names the revision that it asked for": {
			{"read-at", "", `{"to":5,"told":[]}`, []exchange{newest}},
			{"read-at", "2", `{"to":3,"told":[]}`, []exchange{{"kv/range", `"revision":"3"`, newest.reply}}},
		},
		"a watch resumes after its last event": {
			{"watch", "", `{"from":6,"to":7,"told":[{"key":"a","value":1,"revision":7,"version":0}]}`, []exchange{
				newest,
				{"watch", `"6"`, answer(created + `{"result":{"events":[{"kv":{"key":"YQ==","value":"MQ==","mod_revision":"7"}}]}}`)},
			}},
			{"watch", "", "fail", []exchange{{"watch", `"8"`, answer(created + `{"result":{"canceled":true}}`)}}},
			{"watch", "", "fail", []exchange{newest, {"watch", `"6"`, answer(`{"error":{"message":"stopped"}}`)}}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			play(t, turns)
		})
	}
}

// play has one client make the turns.
func play(t *testing.T, turns []turn) {
	expected := make(chan exchange, 10)
	c := etcdAt(t, func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		select {
		case e := <-expected:
			if err != nil || e.path != "" && r.URL.Path != "/v3/"+e.path || !strings.Contains(string(body), e.has) {
				t.Errorf("asked %s %s, %v; want %s with %s", r.URL.Path, body, err, e.path, e.has)
			}
			e.reply(w, r)
		default:
			t.Errorf("unexpected request %s", r.URL.Path)
		}
	})
	c.tokens = new(Tokens)
	for i, turn := range turns {
		for _, e := range turn.exchanges {
			expected <- e
		}
		ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
		value, err := c.Invoke(ctx, history.Op{F: turn.f, Key: "k", Value: json.RawMessage(turn.value)})
		cancel()
		got := string(value)
		if err != nil {
			got = fmt.Sprint(outcomeOf(err))
		}
		if got != turn.want || len(expected) > 0 {
			t.Fatalf("turn %d, %s: %s, %v, %d requests missing; want %s", i, turn.f, got, err, len(expected), turn.want)
		}
	}
}
