package runs

import (
	"regexp"
	"strconv"

	"rift/harness/history"
)

// This file recognizes the lines with which programs report a fatal signal. On real nodes, nothing
// else tells such a crash from an exit.

const (
	signalWords = `Segmentation fault|Aborted|Bus error|Illegal instruction|Floating point exception`
	signalName  = `SIG(?:SEGV|ABRT|BUS|ILL|FPE)`
	anySignal   = `(?:(?i:signal):? \(?(?:4|6|7|8|11|` + signalName + `|` + signalWords + `)|` + signalName + `)\b`

	// fatalSignal matches the crash reports of Redis, nginx, glog, Abseil, Seastar and cgo.
	fatalSignal = `\b(?:crashed (?:by|with)|exited on) ` + anySignal + `|\*\*\* ` + signalName + ` .*received|` +
		`^Segmentation fault on shard|^` + signalName + `: [a-z -]+$`
)

var (
	// caughtSignal matches those of MySQL, MongoDB, Ceph and RocksDB. A program that continues
	// after the signal may log the same.
	caughtSignal = regexp.MustCompile(`\b(?i:got|caught|received|fatal) ` + anySignal)

	namedSignal = regexp.MustCompile(`(?i:signal):? \(?(\d+)|` + signalName + `|` + signalWords)
)

// signalIn returns the first crash signal that a line gives by number, by name or in words.
func signalIn(line string) string {
	for _, m := range namedSignal.FindAllStringSubmatch(line, -1) {
		if number, err := strconv.Atoi(m[1]); err == nil {
			m[0] = history.NodeExit{Code: history.SignalBase + number}.Signal()
		}
		for signal, words := range crashSignals {
			if m[0] == signal || m[0] == words {
				return signal
			}
		}
	}
	return ""
}
