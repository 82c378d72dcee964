package finding

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
)

// damageBefore returns the fault that last damaged the file which a node's error names, and that
// file. If the error names none of the damaged files, it returns the last fault that damaged any of
// the node's files since its last success, and no file.
func damageBefore(run *history.Run, a checker.Anomaly, p period) (fault history.Evidence, file string, ok bool) {
	if a.Node == "" || len(a.Ops) > 0 || a.Observed > 0 {
		return fault, "", false
	}
	message := strings.Join(append([]string{a.Quote}, a.Steps...), "\n")
	for _, e := range slices.Backward(injected(run)) {
		if e.Time > p.to || !slices.Contains(e.Nodes, a.Node) {
			continue
		}
		files := damagedFiles(e, a.Node)
		if at := slices.IndexFunc(files, func(file string) bool { return namesFile(message, file) }); at >= 0 {
			return e, files[at], true
		}
		if !ok && e.Proven && (len(files) > 0 && healed(run, e) >= p.from || e.Has(history.EffectDamage)) {
			fault, ok = e, true
		}
	}
	return fault, "", ok
}

// damagedFiles returns the files of a node that a fault tore, lost changes to, or made a call fail
// on. The torn ones come first.
func damagedFiles(e history.Evidence, node string) []string {
	var torn, others []string
	for _, c := range e.Calls {
		switch {
		case c.Node != node || c.Fate == "" || c.Fate == "kept":
		case c.Fate == "torn":
			torn = append(torn, c.File)
		case c.To != "":
			others = append(others, c.To, c.File)
		default:
			others = append(others, c.File)
		}
	}
	if len(e.Nodes) == 1 { // these do not say whose they are
		others = slices.Concat(others, e.LostFiles, e.LostNames)
	}
	if e.Has(history.EffectDiskError) && e.Event != nil && e.Event.Node == node && e.Event.File != "" && !e.Event.Nearest {
		others = append(others, e.Event.File)
	}
	return append(torn, others...)
}

// namesFile reports whether a message has the last element of a path, in which # is any number. A
// name such as "log" may be an ordinary word, so it counts only as the end of a path or in quotes.
func namesFile(message, file string) bool {
	name := path.Base(file)
	before := `(?:^|[^\w.-])`
	if !strings.ContainsAny(name, ".-_#0123456789") && name != strings.ToUpper(name) {
		before = "[/\"'`]"
	}
	pattern := before + strings.ReplaceAll(regexp.QuoteMeta(name), "#", `[[:xdigit:]]+`) + `(?:$|[^\w./-]|\.(?:$|\s))`
	matched, _ := regexp.MatchString(pattern, message) // a name that is not UTF-8 matches nothing
	return matched && name != "."
}
