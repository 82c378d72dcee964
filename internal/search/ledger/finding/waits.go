package finding

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// This file says where the threads of a command wait, from what Go, Java and Python print of them.

var (
	goroutineStart = regexp.MustCompile(`^goroutine \d+ .*\[([^,\]]+).*\]:$`)
	threadStart    = regexp.MustCompile(`^"(.*)" #\d+ |^(?:Current thread|Thread) 0x`)
	// runtimeLine matches a frame of Python's standard library or of pytest.
	runtimeLine = regexp.MustCompile(`^\s+File "(<|.*/lib(64)?/python3[\d.]*/(\w+/)*\w+\.py"|.*/(_pytest|pytest|pluggy)/|.*/bin/pytest)`)
	// runnerFrame matches the functions of Go's standard library and of Java's test runners.
	runnerFrame = regexp.MustCompile(`^(testing|time|os|signal|io|bufio|net|http|poll|syscall|context|exec|pprof|sql|tls|junit|org\.(junit|testng|gradle|apache\.maven))\.`)
)

// leakMark follows the state of a goroutine that can never wake.
const leakMark = " (leaked)"

// A wait is where a thread stands in the program's own code.
type wait struct {
	kind   string // goroutine or thread
	state  string // such as chan receive; may be empty
	frames string
}

// waitsIn returns a wait for each thread of some dumps that is in the program's own code.
func waitsIn(lines []string) (all []wait) {
	for i, line := range lines {
		w := wait{kind: "thread"}
		if m := goroutineStart.FindStringSubmatch(line); m != nil {
			w = wait{kind: "goroutine", state: m[1]}
		} else if !threadStart.MatchString(line) {
			continue
		}
		stack := lines[i+1:]
		if end := slices.IndexFunc(stack, func(line string) bool { return strings.TrimSpace(line) == "" }); end >= 0 {
			stack = stack[:end]
		}
		own := lists.Filter(frames(slices.DeleteFunc(slices.Clone(stack), runtimeLine.MatchString)), func(f frame) bool {
			return !runnerFrame.MatchString(f.function) && strings.Contains(f.line, ":") && !strings.HasPrefix(f.line, "_testmain.go")
		})
		if w.frames = lists.Join(own[:min(len(own), maxFrames)], ", called from ", frame.String); len(own) > 0 {
			all = append(all, w)
		}
	}
	return all
}

func (w wait) place() string {
	if w.state == "" {
		return "in " + w.frames
	}
	return fmt.Sprintf("in %s: %s", w.frames, strings.TrimSuffix(w.state, leakMark))
}

// Waits says where the threads of a command were when it hung, in a sentence for each place. output
// is that of its test, in which Go reports a deadlock or a timeout by itself.
func Waits(e history.Execution, output []string) (sentences []string) {
	const most = 12
	var all []wait
	if e.Hang != "" {
		all = waitsIn(strings.Split(e.Report, "\n"))
	} else if slices.ContainsFunc(output, func(line string) bool {
		return strings.HasPrefix(line, "fatal error: all goroutines are asleep") || strings.HasPrefix(line, "panic: test timed out")
	}) {
		all = waitsIn(output)
	}
	for _, s := range e.Stacks {
		own := lists.Filter(s.Frames, func(f history.Frame) bool { return !f.Runtime && !libraryFunction.MatchString(f.Function) })
		if len(own) > 0 {
			all = append(all, wait{kind: "thread", frames: calledFrom(own[:min(len(own), maxFrames)])})
		}
	}
	for _, w := range lists.AddOnce(nil, all...) {
		who := "A " + w.kind + " waits"
		if n := lists.Count(all, func(other wait) bool { return other == w }); n > 1 {
			who = fmt.Sprintf("%d %ss wait", n, w.kind)
		}
		sentences = append(sentences, fmt.Sprintf("%s %s.", who, w.place()))
	}
	if len(sentences) > most {
		return append(sentences[:most], "Others wait elsewhere; see "+history.ThreadsLog+".")
	}
	return sentences
}

// libraryFunction matches those of the standard libraries of C++ and Rust, and of Rust's runner.
var libraryFunction = regexp.MustCompile(`^[<&]*(std|core|alloc|test)::`)

// Leaks returns a sentence for each place at which goroutines could never wake when a command
// exited.
func Leaks(e history.Execution) (sentences []string) {
	for _, w := range waitsIn(strings.Split(e.Report, "\n")) {
		if e.Hang == "" && strings.HasSuffix(w.state, leakMark) {
			sentences = lists.AddOnce(sentences, "A goroutine can never wake "+w.place()+".")
		}
	}
	return sentences
}
