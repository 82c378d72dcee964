package registers

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Backup checks that each restored backup is the state at one moment while it was taken.
//
// Registers have "write", with values unique per key. "backup" and "restore" have the number of a
// backup, and a restore returns an object with the restored value of each key. A backup that the
// system rejects is a violation only if another one could be restored. The verdict is unknown
// unless a backup from before the last acknowledged write was restored. It takes O(n·r) time for r
// restores.
type Backup struct {
	// Damaged lists the nodes whose files a fault has damaged. Their backups may be rejected.
	Damaged []string
}

const (
	incompleteBackup   = "incomplete-backup"
	inconsistentBackup = "inconsistent-backup"
	rejectedBackup     = "rejected-backup"
)

var backupGuarantees = []breach.Guarantee{
	{Kind: breach.PhantomValue, Breaks: breach.Results, Rule: "A backup has only values that were written."},
	{Kind: breach.FutureRead, Breaks: breach.Results, Rule: "A backup has no write that began after the backup had ended."},
	{Kind: breach.DirtyRead, Breaks: breach.Results, Rule: "A failed write has no effect, so no backup has its value."},
	{Kind: incompleteBackup, Breaks: breach.Results, Rule: "A backup has every write that was acknowledged before it began, or a newer one."},
	{Kind: inconsistentBackup, Breaks: breach.Results, Rule: "A backup is one point in time: with a write, it has all that were acknowledged before that one began."},
	{Kind: rejectedBackup, Breaks: breach.Results, Rule: "A backup that succeeded can be restored."},
}

// backupHistory is a history of writes, backups and restores.
type backupHistory struct {
	timeline.View
	*breach.List
	operations int
	writes     map[string][]timeline.Span   // by key, whatever their outcome
	backups    map[string]history.Operation // that succeeded, by number
	restores   []history.Operation
	lastAck    int
}

// Check implements Checker.
func (c Backup) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "backup", Method: "compares each restored backup with the writes before and during it"}
	b, err := readBackups(h)
	if err != nil {
		return breach.Unreadable(r, err)
	}
	works := slices.ContainsFunc(b.restores, func(o history.Operation) bool { return o.Type == history.OK })
	restored, underLoad, failure := 0, 0, ""
	for _, restore := range b.restores {
		taken, ok := b.backups[decode.Text(restore.Input)]
		rejected := strings.HasPrefix(restore.Error, history.BackupRejected)
		switch {
		case !ok:
		case restore.Type == history.OK:
			tested, err := b.check(taken, restore)
			if err != nil {
				return breach.Unreadable(r, decode.BadValue(restore, err))
			}
			if restored++; tested && taken.Index < b.lastAck {
				underLoad++
			}
		case rejected && works && slices.Contains(c.Damaged, taken.Node):
		case rejected && works:
			b.Add(rejectedBackup, []history.Operation{restore, taken}, "%s cannot be restored, although another can: %s.",
				words.Capital(nameOf(taken)), strings.TrimPrefix(restore.Error, history.BackupRejected+": "))
		default:
			failure = cmp.Or(failure, fmt.Sprintf("Could not restore %s: %s.", nameOf(taken), cmp.Or(restore.Error, "the run was interrupted")))
		}
	}
	r.Counts = map[string]int{verdict.CountOperations: b.operations, verdict.CountKeys: len(b.writes), "backups": len(b.backups), "restored": restored}
	switch {
	case b.Settle(&r):
	case failure != "":
		r.Summary = failure
	case underLoad == 0:
		r.Summary = "No backup that was taken between acknowledged writes was restored, so nothing was tested."
	default:
		breach.Pass(&r, "Restored %d of %s; each is one point in time, with all writes that were acknowledged before it.",
			restored, words.Count(len(b.backups), "backup"))
	}
	return r
}

func readBackups(h history.History) (*backupHistory, error) {
	b := &backupHistory{
		View: timeline.View{Events: h}, List: breach.New(backupGuarantees...),
		writes: make(map[string][]timeline.Span), backups: make(map[string]history.Operation),
	}
	spans, err := b.Spans()
	if err != nil {
		return nil, err
	}
	b.operations = len(spans)
	written := make(map[[2]string]bool)
	for _, s := range spans {
		switch o := b.Operation(s); o.F {
		case "write":
			w := [2]string{o.Key, decode.Text(o.Input)}
			if written[w] || w[1] == decode.Null {
				return nil, decode.BadValue(o, fmt.Errorf("invalid value %s: must be non-null and unique for key %s", w[1], o.Key))
			}
			written[w], b.writes[o.Key] = true, append(b.writes[o.Key], s)
			if o.Type == history.OK {
				b.lastAck = max(b.lastAck, o.End)
			}
		case history.BackupFunction:
			if o.Type != history.OK {
				continue
			}
			if _, twice := b.backups[decode.Text(o.Input)]; twice {
				return nil, decode.BadValue(o, fmt.Errorf("invalid backup %s: must be unique", o.Input))
			}
			b.backups[decode.Text(o.Input)] = o
		case history.RestoreFunction:
			b.restores = append(b.restores, o)
		default:
			return nil, decode.UnknownFunction(o.F, "write", history.BackupFunction, history.RestoreFunction)
		}
	}
	return b, nil
}

func nameOf(backup history.Operation) string {
	return fmt.Sprintf("backup %s (from %s, %s)", decode.Text(backup.Input), words.Who(backup), words.At(backup.Invoked))
}

// check checks one restored backup, and reports whether it has any write.
//
// The backup's moment must be after the start of every write that it has, and before the end of
// every write that it lacks. So only the latest start and the earliest end matter.
func (b *backupHistory) check(taken, restore history.Operation) (tested bool, err error) {
	var state map[string]json.RawMessage
	if err := json.Unmarshal(restore.Output, &state); err != nil {
		return false, fmt.Errorf("must return an object of keys and values: %w", err)
	}
	newest, oldest := history.Operation{Index: -1}, history.Operation{End: history.Never}
	incomplete := 0 // keys
	for _, key := range slices.Sorted(maps.Keys(state)) {
		source, sound := b.source(taken, key, decode.Text(state[key]))
		if !sound {
			continue
		}
		if source.Index > newest.Index {
			newest = source
		}
		lacking, ok := b.replacement(key, source)
		if ok && lacking.End < taken.Index {
			incomplete++
		}
		if ok && lacking.End < oldest.End {
			oldest = lacking
		}
	}
	has := fmt.Sprintf("The restored cluster has %s for %s.", decode.Text(state[oldest.Key]), oldest.Key)
	switch {
	case incomplete > 0 && b.Wants(incompleteBackup):
		b.Put(incompleteBackup, []history.Operation{oldest, taken}, []string{describeWrite(oldest), words.Describe(taken) + ".", has},
			fmt.Sprintf("%s lacks the write of %s to %s, which was acknowledged %s before the backup began; it lacks writes to %s.",
				words.Capital(nameOf(taken)), oldest.Input, oldest.Key, words.Lasting(taken.Invoked-oldest.Completed), words.Count(incomplete, "key")))
	case incomplete == 0 && oldest.End < newest.Index && b.Wants(inconsistentBackup):
		both := fmt.Sprintf("%s It has %s for %s.", has, newest.Input, newest.Key)
		b.Put(inconsistentBackup, []history.Operation{oldest, newest, taken},
			[]string{words.Describe(taken) + ".", describeWrite(oldest), describeWrite(newest), both},
			fmt.Sprintf("%s has the write of %s to %s, but lacks the write of %s to %s, which was acknowledged %s before that one began.",
				words.Capital(nameOf(taken)), newest.Input, newest.Key, oldest.Input, oldest.Key, words.Lasting(newest.Invoked-oldest.Completed)))
	}
	return newest.Index >= 0, nil
}

func describeWrite(o history.Operation) string { return o.Key + ": " + words.Describe(o) + "." }

// source returns the write of a value in a backup. For null, that is an imaginary write before all
// others. If the backup cannot have the value, source reports that and returns false.
func (b *backupHistory) source(taken history.Operation, key, value string) (w history.Operation, sound bool) {
	if value == decode.Null {
		return history.Operation{Type: history.OK, Index: -1, End: -1}, true
	}
	has := fmt.Sprintf("%s has %s for %s", words.Capital(nameOf(taken)), value, key)
	i := slices.IndexFunc(b.writes[key], func(s timeline.Span) bool { return decode.Text(b.Events[s.Start].Value) == value })
	if i < 0 {
		b.Add(breach.PhantomValue, []history.Operation{taken}, "%s, a value that was never written.", has)
		return w, false
	}
	switch w = b.Operation(b.writes[key][i]); {
	case w.Type == history.Fail:
		b.Add(breach.DirtyRead, []history.Operation{w, taken}, "%s, although the only write of it failed with %q.", has, w.Error)
	case w.Index > taken.End:
		b.Add(breach.FutureRead, []history.Operation{w, taken}, "%s, which was written %s after the backup had ended.",
			has, words.Lasting(w.Invoked-taken.Completed))
	default:
		return w, true
	}
	return w, false
}

// replacement returns the first acknowledged write that has certainly replaced w. There is none for
// an indeterminate write, which may take effect at any time.
func (b *backupHistory) replacement(key string, w history.Operation) (history.Operation, bool) {
	first := timeline.Span{End: timeline.Never}
	for _, s := range b.writes[key] {
		if w.Type == history.OK && int(s.Start) > w.End && s.End < first.End && b.Outcome(s) == history.OK {
			first = s
		}
	}
	return b.Operation(first), first.End != timeline.Never
}
