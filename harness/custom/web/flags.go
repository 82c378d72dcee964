package web

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"rift/internal/base/lists"
)

// sample keeps a request's first few successful responses, for [client.Warnings].
func (c *client) sample(r *request, a response) {
	const most, largest = 8, 4 << 10
	if r.ok(a) && len(c.samples[r.function]) < most && len(a.body) <= largest {
		c.samples[r.function] = append(c.samples[r.function], a.body)
	}
}

// Warnings describes the fields in the responses so far that seem to report success or refusal, but
// that the system file ignores. A healthy store refuses nothing, so no check would fail over them.
func (c *client) Warnings() (all []string) {
	for _, function := range slices.Sorted(maps.Keys(c.requests)) {
		r := c.requests[function]
		for _, body := range c.samples[function] {
			for _, f := range flagsIn(parsed(body), "") {
				if r.ignores(f) {
					all = lists.AddOnce(all, r.warning(f))
				}
			}
		}
	}
	return all
}

// A flag is a field of a response that seems to report whether the store has served the request.
type flag struct {
	path, name string
	success    string // what it then holds
}

// statusField matches the usual names of a field with a code such as OK.
var statusField = regexp.MustCompile(`(?i)^(?:(?:status|result|err|error|ret|return)_?)?(?:status|code)$|^(?:result|outcome|errno)$`)

// flagsIn returns the flags in the JSON value at a path.
func flagsIn(v any, path string) (found []flag) {
	object, _ := v.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(object)) {
		f := flag{path: path + "." + name, name: name}
		switch member := object[name].(type) {
		case map[string]any:
			found = append(found, flagsIn(member, f.path)...)
		case bool:
			if successFlag.MatchString(name) {
				f.success = "true"
			} else if usualRefusal.MatchString(name) {
				f.success = "false"
			}
		case string, float64:
			if statusField.MatchString(name) && isEmpty(member) {
				f.success = fmt.Sprint(member)
			}
		}
		if f.success != "" {
			found = append(found, f)
		}
	}
	return found
}

// ignores reports whether a flag has no effect on the outcome of a request.
func (r *request) ignores(f flag) bool {
	covers := func(path string) bool {
		return path != "" && strings.HasPrefix(f.path+".", strings.TrimSuffix(path, ".")+".")
	}
	names := func(pattern string) bool { return strings.Contains(pattern, f.name) }
	refusal := map[string]any{f.name: f.success == "false"}
	switch {
	case r.function == view || r.function == setup, r.tells() && r.Value == "", covers(r.Value):
		return false
	case slices.ContainsFunc(slices.Concat(r.Error, slices.Collect(maps.Keys(r.Requires))), covers):
		return false
	case r.Error == nil && len(usualErrors(refusal, !r.tells() && !r.compares())) > 0:
		return false
	}
	return !slices.ContainsFunc(slices.Concat(r.FailText, r.MissingText, r.MismatchText), names)
}

// warning says what follows from ignoring a flag, and how to declare it.
func (r *request) warning(f flag) string {
	mistaken, field, meaning := "a success", "", ""
	if r.tells() {
		mistaken, field, meaning = "a missing key", "missing", "the key does not exist"
	} else if r.compares() && r.Value != "" {
		mistaken, field, meaning = "a failed comparison", "mismatch", "the comparison failed"
	}
	text := fmt.Sprintf("%s ignores %s in its responses, so a refusal would count as %s; add `success: {%s: %s}`",
		r.field(), f.path, mistaken, f.path, f.success)
	if field != "" && f.success == "true" {
		text += fmt.Sprintf(", or `%s: ['%q:false']` if false means that %s", field, f.name, meaning)
	}
	return text
}
