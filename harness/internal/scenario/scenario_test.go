package scenario

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/reflection"
)

func TestPatterns(t *testing.T) {
	for _, test := range []struct {
		pattern, got string
		fits         bool
	}{
		{`{"a":1}`, `{"a":1,"b":2}`, true},
		{`{"a":1}`, `{"a":"1"}`, false},
		{`{"a":1}`, `{}`, false},
		{`{"a":0,"b":"","c":[],"d":false}`, `{}`, true},
		{`{"a":false}`, `{"a":true}`, false},
		{`{"a":{}}`, `{}`, false},
		{`{"a":""}`, `{"a":{}}`, false},
		{`[1,2]`, `[2,1]`, false},
		{`[1]`, `[1,2]`, false},
		{`["...",2]`, `[1,2]`, true},
		{`["...",2]`, `[1]`, false},
		{`["not",2]`, `[1]`, true},
		{`["not",2]`, `[1,2]`, false},
		{`"?X"`, `7`, true},
		{`{"a":"?X"}`, `{}`, false},
		{`">7"`, `8`, true},
		{`">7"`, `7`, false},
		{`"~^a"`, `"ab"`, true},
		{`"~^a"`, `"ba"`, false},
		{`18077339290485066226`, `18077339290485066227`, false},
	} {
		pattern, _ := decode([]byte(test.pattern))
		got, _ := decode([]byte(test.got))
		if (variables{}).match(pattern, got) != test.fits {
			t.Errorf("%s fits %s: want %t", test.got, test.pattern, test.fits)
		}
	}
}

// outcome runs a transcript, and describes how it ended.
func outcome(t *testing.T, address, text string) string {
	t.Helper()
	s, err := Parse("test", text)
	if err != nil {
		return err.Error()
	}
	c := &Client{Address: address, Dialer: new(net.Dialer)}
	defer c.Close()
	switch result, err := s.Run(t.Context(), c, "", nil); {
	case err != nil:
		return "cut short"
	case result.Wrong != nil:
		return fmt.Sprint("wrong at ", result.Wrong.Line)
	default:
		return fmt.Sprint(result.Responses, " right")
	}
}

func TestOnlyWhatNoFaultExplainsIsWrong(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if code := r.URL.Query().Get("error"); code != "" {
			w.WriteHeader(http.StatusConflict)
			fmt.Fprintf(w, `{"error":{"code":%q}}`, code)
			return
		}
		fmt.Fprintf(w, `{"n":%s}`, r.URL.Path[1:])
	}))
	defer server.Close()
	for text, want := range map[string]string{
		"GET /4\n = {\"n\":\"?N\"}\nGET /${N+1}\n = {\"n\":\n  5}": "2 right",
		"GET /4\n = {\"n\":\"?N\"}\nGET /5\n = {\"n\":$N}":         "wrong at 3",
		"GET /?error=key_not_found\n ! key_not_found":              "1 right",
		"GET /?error=key_not_found\n = {}":                         "wrong at 1",
		"GET /?error=bad_request\n ! key_not_found":                "wrong at 1",
		"GET /4\n ! key_not_found":                                 "wrong at 1",
		"GET /?error=timeout\n = {}":                               "cut short",
		"GET /?error=timeout\n ! key_not_found":                    "cut short",
		"GET /4":                                                   "test:1: GET needs a response",
		"FETCH /4":                                                 `test:1: unknown step "FETCH"`,
	} {
		if got := outcome(t, server.Listener.Addr().String(), text); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func TestGRPCByReflection(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	grpc_health_v1.RegisterHealthServer(server, health.NewServer())
	reflection.Register(server)
	go server.Serve(l)
	defer server.Stop()
	for text, want := range map[string]string{
		"call grpc.health.v1.Health/Check {}\n = {\"status\":\"SERVING\"}":           "1 right",
		"call grpc.health.v1.Health/Check {\"service\":\"x\"}\n = {}":                "wrong at 1",
		"open w grpc.health.v1.Health/Watch {}\nrecv w\n = {\"status\":\"UNKNOWN\"}": "wrong at 2",
		"call no.Such/Method {}\n = {}":                                              "cut short",
	} {
		if got := outcome(t, l.Addr().String(), text); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}
