package finding

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// A frame is a call in a stack trace.
type frame struct {
	function string
	line     string // such as store.go:41; may be empty
}

func (f frame) String() string {
	if f.line == "" {
		return f.function
	}
	return f.function + " (" + f.line + ")"
}

// The frames of the runtimes' stack traces.
var (
	goCall      = regexp.MustCompile(`^\s*([\w./~%-]+\.(?:\(\*?[^()\s]+\)\.)?[\w.\[\]]+)\([^()]*\)$`)
	goLine      = regexp.MustCompile(`^\s+(\S+\.go:\d+)`)
	pythonFrame = regexp.MustCompile(`^\s+File "(.+)", line (\d+)(,?) in (\S+)$`) // a dump has no comma
	// atFrame matches those of Java and JavaScript.
	atFrame        = regexp.MustCompile(`^\s+at (?:async )?([\w$.<>/]+) ?\(([^()]*)\)$`)
	sanitizerFrame = regexp.MustCompile(`^\s+#\d+ (?:0x[0-9a-f]+ in )?([^\s(]+)\S*(?: .*?([^\s:]+:\d+))?`)
	// foreign matches the functions that report a failure, or that a store only calls.
	foreign = regexp.MustCompile(`^(runtime|reflect|sync|log|internal|java|javax|jdk|sun)[./]|^go\.uber\.org/zap|/logrus\.|/zerolog\.|^_|(?i:\b(panic|fatal|_?assert)\w*$)`)
)

// frames returns the store's own calls in the first stack trace among some lines of a log, the
// innermost first.
func frames(lines []string) (all []frame) {
	outermostFirst := false
	for i, line := range lines {
		var f frame
		if m := goCall.FindStringSubmatch(line); m != nil && i+1 < len(lines) && goLine.MatchString(lines[i+1]) {
			f = frame{m[1], goLine.FindStringSubmatch(lines[i+1])[1]}
		} else if m := pythonFrame.FindStringSubmatch(line); m != nil {
			f, outermostFirst = frame{m[4], m[1] + ":" + m[2]}, m[3] != ""
		} else if m := atFrame.FindStringSubmatch(line); m != nil {
			f = frame{m[1], m[2]}
		} else if m := sanitizerFrame.FindStringSubmatch(line); m != nil {
			f = frame{m[1], m[2]}
		} else if strings.TrimSpace(line) == "" && len(all) > 0 {
			break
		}
		if f.function != "" && !foreign.MatchString(f.function) {
			all = append(all, frame{path.Base(f.function), strings.TrimPrefix(path.Base(f.line), ".")})
		}
	}
	if outermostFirst {
		slices.Reverse(all)
	}
	return all
}

// innermost returns the store's innermost function in a stack trace, or "" if there is none.
func innermost(lines []string) string {
	if all := frames(lines); len(all) > 0 {
		return all[0].function
	}
	return ""
}
