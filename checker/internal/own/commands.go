package own

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Commands checks the commands of an Antithesis test template: one that exits with an error has
// found a violation, unless it has crashed itself. The verdict is unknown unless a command has
// succeeded besides the first one.
type Commands struct{}

const commandFailed = "command-failed"

var (
	// crashed matches what runtimes and shells print when a program crashes or cannot be started.
	crashed = regexp.MustCompile(`(?m)^(Traceback \(most recent call last\):|panic: |fatal error: |Exception in thread |\s+at .*:\d+(:\d+)?\)$|` +
		`thread '.*panicked at|\t\S+\.go:\d+ \+0x|Found \d+ data race|` +
		`  File ".*", line \d+|.*: (Syntax error|syntax error|unbound variable))`)
	// asserted matches the crash of a failed assertion, which is deliberate.
	asserted = regexp.MustCompile(`AssertionError|assertion (.* )?failed`)
)

// Check implements Checker.
func (Commands) Check(_ context.Context, h history.History) verdict.Result {
	const firstShellCode = 126 // from here on, a shell reports a signal or a failure to start
	r := verdict.Result{Checker: "commands", Guarantee: "commands"}
	all, err := h.Operations()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	found := breach.New(breach.Guarantee{Kind: commandFailed, Breaks: breach.Checked, Rule: "A test command exits with 0."})
	succeeded, crash := 0, ""
	for _, o := range all {
		var result history.CommandResult
		switch {
		case o.Type == history.OK && !strings.HasPrefix(o.F, "first_"):
			succeeded++
		case o.Type != history.Fail || json.Unmarshal(o.Output, &result) != nil || result.Exit == 0:
		case result.Exit >= firstShellCode || crashed.MatchString(result.Output) && !asserted.MatchString(result.Output):
			crash = fmt.Sprintf("The command %s crashed with exit code %d, which is an error of the test. Its output ends with: %s", o.F, result.Exit, strings.Join(lastLines(result.Output), "\n"))
		case found.Wants(commandFailed):
			lines := lastLines(result.Output)
			summary := fmt.Sprintf("The command %s exited with %d %s. Its last line is %q.", o.F, result.Exit, words.At(o.Completed), lines[len(lines)-1])
			found.Put(commandFailed, []history.Operation{o}, slices.Concat([]string{"Its output ends with:"}, lines), summary)
		}
	}
	switch {
	case found.Settle(&r):
	case crash != "":
		r.Summary, r.Advice = crash, "Make the command handle that error, or report it with an assertion."
	case succeeded == 0:
		r.Summary, r.Advice = "No command succeeded, so nothing was tested.", "Raise --time so that a command can finish."
	default:
		breach.Pass(&r, "%s exited with 0, and none with an error.", words.Count(succeeded, "command"))
	}
	return r
}

// lastLines returns the last few lines of an output that are not blank, and at least one.
func lastLines(output string) []string {
	const limit = 8
	lines := slices.DeleteFunc(strings.Split(output, "\n"), func(line string) bool { return strings.TrimSpace(line) == "" })
	if len(lines) == 0 {
		return []string{""}
	}
	return lines[max(0, len(lines)-limit):]
}
