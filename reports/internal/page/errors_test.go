package page

import (
	"bytes"
	"encoding/json"
	"html/template"
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
)

func TestKindsOfErrors(t *testing.T) {
	for text, want := range map[string]string{
		"HTTP 500 Internal Server Error: request 1234 failed":                        "HTTP 500 Internal Server Error: request … failed",
		"HTTP 503 Service Unavailable: no leader":                                    "HTTP 503 Service Unavailable: no leader",
		`Put "http://10.1.2.3:2379/v1/kv/r7": context deadline exceeded`:             "Put …: context deadline exceeded",
		"read tcp 172.18.0.1:43210->172.18.0.3:8080: read: connection reset by peer": "read tcp …: read: connection reset by peer",
		"dial tcp [::1]:2379: connect: connection refused (did not happen)":          "dial tcp …: connect: connection refused",
		"ERROR: could not serialize access (SQLSTATE 40001)":                         "ERROR: could not serialize access (SQLSTATE 40001)",
		"Error 1213 (40001): Deadlock found":                                         "Error 1213 (…): Deadlock found",
		"mismatch: the value is 7":                                                   "mismatch: the value is …",
		"mismatch: the value is null":                                                "mismatch: the value is …",
		"no answer from n3 after 1.5s.":                                              "no answer from … after ….",
		"lease 7f0c5d3a9b21e4aa is gone,\nasked at 12:30:01":                         "lease … is gone, asked at …",
		"timeout":                   "timeout",
		strings.Repeat("long ", 50): strings.Repeat("long ", 19) + "long…",
	} {
		if got := kindOf(text); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

// badAnswers is a history with a write that failed and was read, and with time-outs of which some
// took effect.
func badAnswers(t *testing.T) []history.Operation {
	t.Helper()
	h, _, err := history.Read(strings.NewReader(`
{"index":0,"process":0,"type":"invoke","f":"write","key":"x","value":1}
{"index":1,"process":0,"type":"fail","f":"write","key":"x","error":"HTTP 500: request 17"}
{"index":2,"process":1,"type":"invoke","f":"read","key":"x"}
{"index":3,"process":1,"type":"ok","f":"read","key":"x","value":1}
{"index":4,"process":1,"type":"invoke","f":"add","key":"s","value":1}
{"index":5,"process":1,"type":"info","f":"add","key":"s","error":"timeout after 1s"}
{"index":6,"process":2,"type":"invoke","f":"add","key":"s","value":2}
{"index":7,"process":2,"type":"info","f":"add","key":"s","error":"timeout after 2s"}
{"index":8,"process":3,"type":"invoke","f":"list","key":"s"}
{"index":9,"process":3,"type":"ok","f":"list","key":"s","value":[2]}
{"index":10,"process":3,"type":"invoke","f":"add","key":"s","value":3}
{"index":11,"process":3,"type":"info","f":"add","key":"s","error":"timeout after 3s"}
{"index":12,"process":0,"type":"invoke","f":"write","key":"x","value":"<b>"}
{"index":13,"process":0,"type":"fail","f":"write","key":"x","error":"no leader"}
{"index":14,"process":0,"type":"invoke","f":"read","key":"x"}
`[1:]))
	if err != nil {
		t.Fatal(err)
	}
	ops, err := h.Operations()
	if err != nil {
		t.Fatal(err)
	}
	return ops
}

func TestWhatErrorsMeant(t *testing.T) {
	o := newErrorOutcomes(badAnswers(t))
	want := []string{
		"1 × fail: HTTP 500: request … (1 took effect anyway)",
		"3 × info: timeout after … (1 took effect, 1 had no effect, 1 may have taken effect)",
		"1 × fail: no leader (none was seen to take effect)",
		"1 × info: never returned (all reads)",
	}
	if got := o.Lines(); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if o.Wrong != 1 || len(o.Kinds[0].Proof) != 1 || o.Kinds[0].Proof[0] != (sighting{0, 2, "x", "1"}) {
		t.Errorf("want one wrongly reported failure, which operation 2 saw: %+v", o)
	}
	if own := newErrorOutcomes([]history.Operation{{F: "balance", Type: history.Info}}, "balance"); own.Kinds[0].Reads != 1 {
		t.Errorf("a workload's own read counts as %+v", own.Kinds[0])
	}
	if none := newErrorOutcomes(nil); len(none.Lines()) > 0 {
		t.Errorf("a run without errors says %q", none.Lines())
	}
}

// TestPageOfErrors holds that the page shows a wrongly reported failure, and text as text.
func TestPageOfErrors(t *testing.T) {
	list := template.Must(template.New("").Funcs(template.FuncMap{"counted": plural.Count, "grouped": plural.Thousands}).ParseFS(assets, "assets/outcomes.tmpl"))
	ops := badAnswers(t)
	ops[0].Error = "<script>"
	ops[0].Input = json.RawMessage(`1`)
	var b bytes.Buffer
	if err := list.ExecuteTemplate(&b, "outcomes", newErrorOutcomes(ops)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"1 operation took effect", `href="#op-0"`, `href="#op-2"`, "&lt;script&gt;"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("the page lacks %s:\n%s", want, b.String())
		}
	}
}
