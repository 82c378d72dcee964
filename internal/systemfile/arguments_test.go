package systemfile

import (
	"strings"
	"testing"
)

func TestARequestMustUseItsArguments(t *testing.T) {
	const once = "\nchecks: {c: {once: add, get: /all}}"
	for _, c := range []struct{ text, err, warning string }{
		{text: `{add: {post: "/items/{id}", args: {id: unique}}}`, err: "write $ID in place of {id}"},
		{text: `{add: {post: "/items/:id", args: {id: 1..9}}}`, err: "write $ID in place of :id"},
		{text: `{add: {run: "put {{id}}", args: {id: unique}}}`, err: "write $ID in place of {{id}}"},
		{text: `{add: {post: /items, args: {id: unique}}}` + once, err: "a check looks for it"},
		{text: `{add: {post: /items, args: {id: unique}}}`, warning: "never uses $ID"},
		{text: `{add: {post: /items, headers: {Key: "${ID}"}, args: {id: unique}}}` + once},
		{text: `{add: {post: /items, body: '{"id": $ID}', args: {id: unique}}}` + once},
		{text: `{add: {run: ./kv, args: {id: unique}}}` + once},
		{text: `{add: {post: /items, args: {id: unique}}, get: {get: /$ID, args: {id: id of add}}}`},
	} {
		f, err := Read(write(t, "s.yaml", "program: ./kv\nport: 80\noperations: "+c.text+"\n", "kv", ""))
		if (err != nil) != (c.err != "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: got %v, want the error %q", c.text, err, c.err)
		}
		if got := strings.Join(f.Warnings, ""); err == nil && ((got != "") != (c.warning != "") || !strings.Contains(got, c.warning)) {
			t.Errorf("%s: got %q, want the warning %q", c.text, got, c.warning)
		}
	}
}
