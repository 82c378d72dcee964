package logs

import (
	"maps"
	"slices"

	"rift/checker/internal/words"
	"rift/harness/history"
)

// checkConsumers checks that each process polls each log in order, and without skips. As in Jepsen,
// a consumer keeps its position in the keys that stay assigned, and across a poll that failed
// without returning records. Any other poll or transaction that does not succeed may move it. If it
// has subscribed, a rebalance may move it between any two polls.
func (a *analysis) checkConsumers() {
	anySubscribes := slices.ContainsFunc(a.ops, func(o *operation) bool { return o.F == "subscribe" })
	assigned := make(map[int]bool)
	positions := make(map[int]map[string]record) // process and key -> the last record polled
	for _, o := range a.ops {
		switch {
		case o.Key != "": // see checkRanges
			continue
		case o.F == "assign" || o.F == "subscribe":
			before := assigned[o.Process]
			assigned[o.Process] = o.F == "assign" && o.Type == history.OK
			maps.DeleteFunc(positions[o.Process], func(key string, _ record) bool {
				return !before || !assigned[o.Process] || !slices.Contains(o.keys, key)
			})
			continue
		case o.Type != history.OK:
			if refused := o.F == "poll" && o.Type == history.Fail && len(o.polled) == 0; o.F != "send" && !refused {
				delete(positions, o.Process)
			}
			continue
		case positions[o.Process] == nil:
			positions[o.Process] = make(map[string]record)
		}
		steady := assigned[o.Process] || !anySubscribes
		for _, r := range o.polled {
			last, ok := positions[o.Process][r.key]
			positions[o.Process][r.key] = r
			if ok && last.offset != noOffset && r.offset != noOffset && (steady || last.op == o && last.poll == r.poll) {
				a.checkNext(last, r)
			}
		}
	}
}

// checkNext checks that a consumer may poll r directly after last.
func (a *analysis) checkNext(last, r record) {
	offsets := a.offsets[r.key]
	from, _ := slices.BinarySearch(offsets, last.offset)
	to, _ := slices.BinarySearch(offsets, r.offset)
	switch {
	case to <= from:
		a.Add(nonmonotonicPoll, proof(last, r), "Process %d polled offset %d of key %s after offset %d, %s.",
			r.op.Process, r.offset, r.key, last.offset, words.At(r.op.Completed))
	case to > from+1:
		skipped := a.logs[r.key][offsets[from+1]]
		a.Add(pollSkip, proof(skipped, last, r), "Process %d polled offset %d of key %s directly after offset %d, %s. It skipped %s, starting with %s.",
			r.op.Process, r.offset, r.key, last.offset, words.At(r.op.Completed), words.Count(to-from-1, "record"), skipped)
	}
}

// checkProducers checks that each process's acknowledged sends to a key have increasing offsets.
func (a *analysis) checkProducers() {
	type producer struct {
		process int
		key     string
	}
	positions := make(map[producer]record)
	for _, o := range a.ops {
		for _, r := range o.sent {
			if o.Type != history.OK || r.offset == noOffset {
				continue
			}
			if last, ok := positions[producer{o.Process, r.key}]; ok && r.offset <= last.offset {
				a.Add(nonmonotonicSend, proof(last, r), "Process %d sent %s and then %s to key %s, but they got the offsets %d and %d.",
					o.Process, last.value, r.value, r.key, last.offset, r.offset)
			}
			positions[producer{o.Process, r.key}] = r
		}
	}
}

// checkCycles searches depth first for transactions that polled each other's records, and reports
// the first cycle.
func (a *analysis) checkCycles() {
	const finished = -1
	depth := make(map[*operation]int) // its position in path, from 1, or finished
	var path []history.Operation
	var visit func(o *operation) bool
	visit = func(o *operation) (found bool) {
		if d := depth[o]; d > 0 {
			cycle := path[d-1:]
			a.Add(pollCycle, cycle, "%s each polled a record that the next one sent, in a cycle.", words.Count(len(cycle), "transaction"))
			return true
		} else if d == finished || o.Type != history.OK {
			return false
		}
		path = append(path, o.Operation)
		depth[o] = len(path)
		for _, r := range o.polled {
			if sends := a.sends[r.message]; len(sends) == 1 && sends[0].op != o && visit(sends[0].op) {
				return true
			}
		}
		path, depth[o] = path[:len(path)-1], finished
		return false
	}
	for _, o := range a.ops {
		if visit(o) {
			return
		}
	}
}

// checkCommits checks that no list of committed offsets is ahead of the commits, which would make
// consumers skip records. It may lag, since that only repeats them. A history without commits is
// taken to commit as part of its polls.
func (a *analysis) checkCommits() {
	type commit struct {
		invoked int
		highest int64 // so far
	}
	commits, explicit := make(map[string][]commit), false
	for _, o := range a.ops {
		explicit = explicit || o.F == "commit"
		if o.F != "commit" || o.Type == history.Fail {
			continue
		}
		for key, offset := range o.offsets {
			if all := commits[key]; len(all) == 0 || offset > all[len(all)-1].highest {
				commits[key] = append(all, commit{o.Index, offset})
			}
		}
	}
	for _, o := range a.ops {
		if o.F != "committed" || !explicit {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(o.offsets)) {
			highest := int64(0) // where a new consumer starts
			if n, _ := slices.BinarySearchFunc(commits[key], o.End, func(c commit, end int) int { return c.invoked - end }); n > 0 {
				highest = max(highest, commits[key][n-1].highest)
			}
			if o.offsets[key] > highest {
				a.Add(phantomCommit, []history.Operation{o.Operation}, "%s returned %d as the committed offset of key %s %s, but no commit had gone beyond %d.",
					words.Who(o.Operation), o.offsets[key], key, words.At(o.Completed), highest)
			}
		}
	}
}
