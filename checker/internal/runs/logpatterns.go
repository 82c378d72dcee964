package runs

import (
	"regexp"
	"slices"

	"rift/checker/verdict"
)

// LogPattern describes a kind of line that must not appear in a log.
type LogPattern struct {
	Kind    string          // "panic", "data-race", ...
	Regexp  string          // in Go's syntax, matched against a line
	Verdict verdict.Verdict // the verdict that one such line causes
	Lines   int             // how many lines to quote, including the first
	Doc     string          // the rule that such a line violates, in a sentence
}

// The kinds of the default patterns.
const (
	dataRace        = "data-race"
	sanitizer       = "sanitizer"
	panicked        = "panic"
	failedAssertion = "failed-assertion"
	uncaught        = "uncaught-exception"
	fatalError      = "fatal-error"
	crashSignal     = "crash-signal"
	fatalLog        = "fatal-log"
	caughtPanic     = "caught-panic"
)

const (
	crashRule = "A node must not crash with a segfault, an abort or a similar signal."
	// fatalLevel matches a record's level, and not the word in a message or in a setting.
	fatalLevel = `(?i:(^|[\s{,"])(level|lvl|severity)"?[=:] ?"?fatal\b|\[fatal\]|(^|\t)fatal( error)?[:\t])|(^|[\s\[<|(:])FATAL([\s\]>|):]|$)`
	// recoveredPanic matches what servers log when they catch a panic of one request.
	recoveredPanic = `\bhttp2?: panic serving |(?i:\bpanic recovered\b|\brecovered (from )?(a )?panic\b)`
)

var (
	// routine matches lines that have a fatal level, but are no sign of a stop. PostgreSQL's FATAL,
	// with two spaces after the colon, ends only one connection. Its clients pass the message on.
	routine = regexp.MustCompile(`FATAL:  |\bSQLSTATE\b|PSQLException|` +
		`FATAL:? (the database system is |terminating connection |sorry, too many clients|remaining connection slots)|` +
		`"severity": ?"FATAL", ?"code"|(?i:\b(non|not|no) fatal\b)`)
	recovered = regexp.MustCompile(recoveredPanic)
)

// DefaultLogPatterns returns patterns for crashes and for fatal log lines. The crash patterns match
// what runtimes print, from the start of the line, so an error that a program catches and logs does
// not match. The last pattern finds panics that a node caught; they leave the verdict valid.
func DefaultLogPatterns() []LogPattern {
	var all []LogPattern
	crash := func(kind, doc string, lines ...string) {
		for _, line := range lines {
			all = append(all, LogPattern{kind, line, verdict.Invalid, 12, doc})
		}
	}
	crash(dataRace, "A node must not have data races.", `^WARNING: (DATA RACE|ThreadSanitizer: data race)`)
	crash(sanitizer, "A node must not have memory errors or undefined behaviour.",
		`^(==\S+== ?(ERROR|WARNING): \w+Sanitizer: |WARNING: ThreadSanitizer: (heap-use-after-free|double lock))`,
		`^\S+\.(c|cc|cpp|cxx|h|hh|hpp|tcc|inc):\d+(:\d+)?: runtime error: `)
	crash(panicked, "A node must not panic.",
		`^(panic:|\[signal SIG)|"?msg"?[=:]"?panic\b`, rustPanic.String())
	crash(failedAssertion, "A node must not fail an assertion.",
		`^(\S+: )?\S+:\d+: (.*: )?Assertion [\x60'‘].*['’] failed\.$`, // glibc, libstdc++
		`^Assertion failed: .*(: \d+\)|, line \d+\.?)$`,               // musl, BSD, macOS
		`^F\d{4,8} [\d:.]+ +\w+ \S+:\d+\] Check failed: `)             // glog, Abseil
	crash(uncaught, "A node must not let an exception go uncaught.",
		`^Exception in thread ("|\S.*:$)`, // JVM, Python
		`^`+regexp.QuoteMeta(traceback)+`$`,
		`^(terminate called |libc\+\+abi(\.dylib)?: terminating)`,
		`^(\{")?(Kernel pid terminated|init terminating in do_boot|Runtime terminating during boot|escript: exception )`)
	crash(fatalError, "A node must not crash with a fatal error of its runtime.",
		`^(fatal error: |fatal runtime error: |Fatal Python error: |# A fatal error has been detected by the Java Runtime)`,
		`^(\*\*\* (stack smashing|buffer overflow) detected|double free or corruption|corrupted (size vs|double-linked))`,
		`^(free|malloc|realloc|munmap_chunk)\(\): (invalid|corrupted|double free|unaligned|memory corruption)`)
	const signal = `(` + signalWords + `)`
	return append(all,
		// bash, other shells, and PostgreSQL, for a child process
		LogPattern{crashSignal, `^\S+: line \d+: +\d+ ` + signal + `|^` + signal + ` \(core dumped\)$|^(Segmentation fault|Bus error|Illegal instruction)$|` +
			`\(PID \d+\) was terminated by signal \d+: ` + signal, verdict.Invalid, 1, crashRule},
		LogPattern{crashSignal, fatalSignal + `|` + caughtSignal.String(), verdict.Invalid, 1, crashRule},
		LogPattern{fatalLog, `\bPANIC:  `, verdict.Invalid, 1, "A node must not log a PostgreSQL PANIC."},
		LogPattern{fatalLog, fatalLevel, verdict.Unknown, 1, "A node must not log a fatal error."},
		LogPattern{caughtPanic, recoveredPanic, verdict.Valid, 1, "A panic that a node catches is reported, but is not a violation."})
}

// FatalLogPatterns returns DefaultLogPatterns for a system that lists its own fatal lines. The
// regular expressions replace the default pattern for fatal log lines; nil keeps it.
func FatalLogPatterns(lines []string) []LogPattern {
	patterns := DefaultLogPatterns()
	if lines == nil {
		return patterns
	}
	patterns = slices.DeleteFunc(patterns, func(p LogPattern) bool { return p.Kind == fatalLog })
	for _, line := range lines { // before the pattern for caught panics, which the system may forbid
		patterns = slices.Insert(patterns, len(patterns)-1, LogPattern{fatalLog, line, verdict.Invalid, 1, "No node may log a line that the system lists as fatal."})
	}
	return patterns
}

// DefaultExpectedLines returns patterns for lines that faults themselves cause.
func DefaultExpectedLines() []string {
	return []string{`signal: (killed|terminated|interrupt)`, `received (SIGTERM|SIGINT)`}
}
