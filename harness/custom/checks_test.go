package custom

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"rift/harness/history"
)

func TestACheckThatCannotReadIsAnError(t *testing.T) {
	port := serve(t, http.StatusNotFound, "no such page")
	for action, want := range map[string]string{
		`get: /all`:                   "404",
		`run: "cat ./missing | sort"`: "printed only an error",
		`run: "echo 'Warning: cannot save history' >&2"`:  "",
		`run: "echo '100 of 100 bytes' >&2"`:              "",
		`run: "echo 1; echo 'error: will try again' >&2"`: "",
	} {
		s, _ := read(t, fmt.Sprintf("program: ./kv\nport: %d\noperations: {add: POST /}\nchecks: {c: {empty: true, %s}}\n", port, action))
		var got []string
		s.TryChecks(t.Context(), here, history.Test{}, func(_ string, err error) { got = append(got, fmt.Sprint(err)) })
		if len(got) != 1 || (got[0] == "<nil>") != (want == "") || !strings.Contains(got[0], want) {
			t.Errorf("%s: got %q, want the error %q", action, got, want)
		}
	}
}
