package process

import (
	"testing"
	"time"

	"rift/harness/history"
)

// TestSilenceIsToldFromWaiting has clients whose reads time out, and whose writes succeed.
func TestSilenceIsToldFromWaiting(t *testing.T) {
	const ok = `echo '{"type":"ok"}'`
	for name, c := range map[string]struct {
		script string
		silent bool
	}{
		"it drops the response":  {`while read -r op; do case $op in *write*) ` + ok + `;; esac; done`, true},
		"it waits for the store": {`while read -r op; do case $op in *read*) sleep 100;; esac; ` + ok + `; done`, false},
		"it responds late":       {`while read -r op; do case $op in *read*) read -r end;; esac; ` + ok + `; done`, false},
		"it reads ahead, and exits when its input ends": {
			`while read -r op; do case $op in *read*) sleep 100;; *) sleep 0.3; ` + ok + `;; esac & done`, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			d, end := driverOf(t, dir, c.script)
			client, _ := d.Open(t.Context(), node, history.Test{})
			if _, err := invoke(t, client, "write", 20*time.Second); err != nil {
				t.Fatal(err)
			}
			if _, err := invoke(t, client, "read", time.Second); outcomeOf(err) != history.Info {
				t.Errorf("the read: %v", err)
			}
			_, _ = invoke(t, client, "write", 20*time.Second) // it may be a control
			if _, err := invoke(t, client, "write", 20*time.Second); err != nil {
				t.Errorf("a later write: %v", err)
			}
			client.Close()
			if err := end(); err != nil {
				t.Error(err)
			}
			if got := history.LoadRecords(dir).Silence; (got == history.Silence{Requests: 1, Function: "read"}) != c.silent {
				t.Errorf("recorded %+v; want silence: %t", got, c.silent)
			}
		})
	}
}
