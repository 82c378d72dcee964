package web

import (
	"testing"

	"rift/reports"
)

// A served summary's replay command has the soak's path, so the remark on where to run it must go.
func TestServedSummariesDropWhereToReplay(t *testing.T) {
	t.Setenv("RIFT_TYPED", "rift")
	command, want := string(reports.Line("rift replay 1")), string(reports.Line("rift replay store/night/1"))
	for before, after := range map[string]string{
		`<span>Replay<span class="where">, anywhere at all</span></span><code>`: "<span>Replay</span><code>",
		"<p>Replay, in the soak’s folder:</p><pre>":                             "<p>Replay:</p><pre>", // from an old version
	} {
		if got := servedSummary(before+command, "store/night"); got != after+want {
			t.Errorf("got %s, want %s", got, after+want)
		}
	}
}
