package kubectl

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

// serve returns a client of a server that gives each URL's answers in turn, and then the last one.
func serve(t *testing.T, answers map[string][]string) *Client {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		left := answers[r.RequestURI]
		if len(left) == 0 {
			http.Error(w, `{"code": 404, "message": "no such thing"}`, http.StatusNotFound)
			return
		}
		if len(left) > 1 {
			answers[r.RequestURI] = left[1:]
		}
		fmt.Fprint(w, left[0])
	}))
	t.Cleanup(server.Close)
	return &Client{Namespace: "test", http: via("tcp", server.Listener.Addr().String())}
}

func TestWatchListsAgainAfterAnError(t *testing.T) {
	c := serve(t, map[string][]string{
		"/pods": {
			`{"metadata": {"resourceVersion": "7"}, "items": [{"metadata": {"uid": "a"}}]}`,
			`{"items": [{"metadata": {"uid": "c"}}]}`,
		},
		"/pods?watch=true&resourceVersion=7": {`
			{"type": "ADDED", "object": {"metadata": {"uid": "b"}}}
			{"type": "MODIFIED", "object": {"metadata": {"uid": "b"}}}
			{"type": "DELETED", "object": {"metadata": {"uid": "a"}}}
			{"type": "ERROR", "object": {"code": 410}}`},
	})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var seen []string
	Watch(ctx, c, "/pods", func(all []Pod) {
		uids := ""
		for _, p := range all {
			uids += p.UID
		}
		if seen = append(seen, uids); uids == "c" {
			cancel()
		}
	})
	if want := []string{"a", "ab", "ab", "b", "c"}; !slices.Equal(seen, want) {
		t.Errorf("saw %q, want %q", seen, want)
	}
}

func TestObjectsStayInTheNamespace(t *testing.T) {
	c := serve(t, map[string][]string{"/api/v1": {`{"resources": [{"name": "nodes", "kind": "Node"},
		{"name": "pods/status", "kind": "Pod", "namespaced": true}, {"name": "pods", "kind": "Pod", "namespaced": true}]}`}})
	for text, want := range map[string]string{
		"---\n# empty\n---\n{apiVersion: v1, kind: Pod, metadata: {name: a}}":      "/api/v1/namespaces/test/pods <nil>",
		"{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: prod}}":        `invalid namespace "prod": must be "test" or unset`,
		"{kind: List, items: [{apiVersion: v1, kind: Node, metadata: {name: a}}]}": "Node a is cluster-scoped",
		"{apiVersion: x.io/v1, kind: Store, metadata: {name: a}}":                  "no such kind in x.io/v1",
		"{apiVersion: v1, kind: Pod}":                                              "object 1: metadata.name is required",
	} {
		objects, err := Parse([]byte(text))
		got := fmt.Sprint(err)
		if len(objects) == 1 {
			got = fmt.Sprintln(c.Collection(t.Context(), objects[0]))
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

// The wanted values are those that kubectl and Helm send to the API server.
func TestParseReadsYAMLAsKubernetesDoes(t *testing.T) {
	for text, want := range map[string]string{
		"{a: 1, b: 2, a: 3}":                          `{"a":3,"b":2}`,
		"{a: &x {b: 1, b: yes}, a: 2, c: *x}":         `{"a":2,"c":{"b":true}}`,
		"{a: &x {b: 1, c: 1}, d: {<<: *x, c: 2}}":     `{"a":{"b":1,"c":1},"d":{"b":1,"c":2}}`,
		"[2024-01-01, 2024-01-01T10:00:00.50Z]":       `["2024-01-01","2024-01-01T10:00:00.50Z"]`,
		`[yes, No, ON, off, y, "yes", !!str no, yEs]`: `[true,false,true,false,true,"yes","no","yEs"]`,
		`{9000: udp, 0x10: a, on: b, 1.5: c}`:         `{"1.5":"c","16":"a","9000":"udp","true":"b"}`,
		"[0644, 9007199254740993, ~]":                 `[420,9007199254740993,null]`,
	} {
		objects, err := Parse([]byte("apiVersion: v1\nkind: Store\nmetadata: {name: a}\nspec: " + text))
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if got, err := json.Marshal(objects[0]["spec"]); string(got) != want {
			t.Errorf("%s: got %s (%v), want %s", text, got, err, want)
		}
	}
}

func TestSidecarIsNotTakenForTheMainContainer(t *testing.T) {
	const pod = `{"metadata": {"annotations": {"kubectl.kubernetes.io/default-container": %q}},
		"spec": {"containers": [{"name": "proxy"}, {"name": "manager"}]},
		"status": {"containerStatuses": [{"name": "manager"}, {"name": "proxy"}]}}`
	for annotation, want := range map[string][]string{
		"manager": {"manager"},
		"":        {"proxy", "manager"},
		"removed": {"proxy", "manager"},
	} {
		var p Pod
		if err := json.Unmarshal(fmt.Appendf(nil, pod, annotation), &p); err != nil {
			t.Fatal(err)
		}
		if got := p.MainContainers(); !slices.Equal(got, want) || p.Container("").Name != want[0] {
			t.Errorf("annotation %q: got %q with the default %q, want %q", annotation, got, p.Container("").Name, want)
		}
	}
}

func TestFailedProgramSaysWhy(t *testing.T) {
	p, err := start("sh", "-c", "echo forbidden >&2; exit 1")
	if err != nil {
		t.Fatal(err)
	}
	_, read := io.ReadAll(p)
	if closed := p.Close(); fmt.Sprint(read) != "sh: forbidden" || fmt.Sprint(closed) != "sh: forbidden" {
		t.Errorf("Read: %v; Close: %v", read, closed)
	}
}
