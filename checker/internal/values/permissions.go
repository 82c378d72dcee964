package values

import (
	"context"
	"fmt"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/words"
	"rift/checker/linear"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Permissions checks that permissions are linearizable, as in [linear.Right], and that denied
// writes have no effect. "guarded-write" writes a unique value as the user that the key names, and
// returns whether that was allowed. "guarded-read" reads the value as an administrator.
type Permissions struct {
	Steps, Workers int // as in [linear.Linearizable]
}

const forbiddenWrite = "forbidden-write"

// Check implements Checker.
func (c Permissions) Check(ctx context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "permissions", Method: "looks up the write of each value that was read"}
	ops, err := h.Operations()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	found := breach.New(append([]breach.Guarantee{{Kind: forbiddenWrite, Breaks: breach.Results, Rule: "A write that is denied has no effect."}}, breach.SoundReads...)...)
	writes, denied := make(map[[2]string]history.Operation), 0
	for _, o := range ops {
		if o.F == "guarded-write" {
			writes[[2]string{o.Key, decode.Text(o.Input)}] = o
			if isDenied(o) {
				denied++
			}
		}
	}
	for _, o := range ops {
		value := decode.Text(o.Output)
		if o.F != "guarded-read" || o.Type != history.OK || value == absent {
			continue
		}
		switch w, ok := writes[[2]string{o.Key, value}]; {
		case !ok:
			found.Add(breach.PhantomValue, []history.Operation{o}, "%s returned %s for %s, who never wrote that value.", words.Who(o), value, o.Key)
		case isDenied(w):
			found.Add(forbiddenWrite, []history.Operation{w, o}, "%s denied %s permission to write %s, but %s then returned that value.",
				words.Who(w), o.Key, value, words.Who(o))
		case w.Type == history.Fail:
			found.Add(breach.DirtyRead, []history.Operation{w, o}, "%s returned %s for %s, although that write failed.", words.Who(o), value, o.Key)
		}
	}
	if found.Settle(&r) {
		return r
	}
	if r = (linear.Linearizable{Model: linear.Right(), Steps: c.Steps, Workers: c.Workers}).Check(ctx, h); r.Verdict == verdict.Valid && denied > 0 {
		r.Summary += fmt.Sprintf(" No read returned the value of any of %s.", words.Count(denied, "denied write"))
	}
	return r
}

func isDenied(w history.Operation) bool {
	return w.Type == history.OK && decode.Text(w.Output) == "false"
}
