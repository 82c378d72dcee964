package web

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"rift/harness"
	"rift/harness/history"
)

// A response without a value may mean that the key is missing. It may also be an error in a form
// that Rift does not recognize. To tell the two apart, the driver learns during the set-up how the
// store responds to a read of a key that was never written.

// A shape has what a JSON response says besides its value: the scalars, by their paths. It leaves
// out null and empty strings, and ignores the key and the numbers in a text.
type shape struct {
	scalars  map[string]string
	hasPlace bool // it has the place of the value, even if that is empty
}

var (
	// messageField matches the paths of the usual fields with a status or a message.
	messageField = regexp.MustCompile(`(?i)(?:status|code|result|outcome|errno|msg|message|reason|detail|cause)s?(?:\[\])?$`)
	// existenceField matches the paths of the usual flags for whether a key exists.
	existenceField = regexp.MustCompile(`(?i)\.(?:is_?|key_?)?(?:found|exists?|present)$`)
	// wordWithDigit matches numbers, IDs, times and most names of nodes.
	wordWithDigit = regexp.MustCompile(`[\w.:-]*\d[\w.:-]*`)
	// meansEmpty matches the messages of a store that has served a request, and found nothing.
	meansEmpty = regexp.MustCompile(`(?i)empty|not[ _-]?found|no[ _-]such|not exist|missing|absent|^[\W\d]*$`)
)

// shapeOf returns the shape of a response to a request for a key.
func (r *request) shapeOf(a response, values map[string]string) shape {
	place := ""
	for _, s := range r.value {
		if s.name == nil {
			place += "[]"
		} else {
			place += "." + s.name.fill(values)
		}
	}
	s := shape{scalars: make(map[string]string)}
	withoutKey := func(text string) string {
		if key := values["KEY"]; key != "" {
			return strings.ReplaceAll(text, key, "$KEY")
		}
		return text
	}
	var add func(path string, v any)
	add = func(path string, v any) {
		if path == place {
			s.hasPlace = true
			return
		}
		switch v := v.(type) {
		case map[string]any:
			for name, member := range v {
				add(path+"."+name, member)
			}
		case []any:
			for _, element := range v {
				add(path+"[]", element)
			}
		case nil:
		default:
			text := withoutKey(fmt.Sprint(v))
			if isCode := messageField.MatchString(path) && !strings.Contains(text, " "); !isCode {
				text = wordWithDigit.ReplaceAllString(text, "#")
			}
			if text != "" {
				s.scalars[path] = text
			}
		}
	}
	add("", parsed(a.body))
	return s
}

// isPlain reports whether a shape says at most that the key does not exist.
func (s shape) isPlain() bool {
	for path, text := range s.scalars {
		if text != "false" || !existenceField.MatchString(path) {
			return false
		}
	}
	return true
}

// knownResponses has what a driver has learned about the responses of one function.
type knownResponses struct {
	mu        sync.Mutex
	successes []shape          // of the first responses with a value
	early     map[string]shape // by node: its latest response without a value, until the set-up ends
	declares  bool             // such a response had a status or a message for a missing key
	missing   []shape          // the responses without a value that mean a missing key
	learned   bool             // missing is complete
}

// maxSuccesses is how many responses with a value are examined.
const maxSuccesses = 32

// responsesOf returns what the driver knows about a function.
func (d *Driver) responsesOf(function string) *knownResponses {
	known, _ := d.responses.LoadOrStore(function, &knownResponses{early: make(map[string]shape)})
	return known.(*knownResponses)
}

// valueIn returns the value in a response. It returns an error if there is none, although the
// response does not look like that for a missing key.
func (c *client) valueIn(r *request, a response, values map[string]string) (json.RawMessage, error) {
	value, err := r.read(a, values)
	if err != nil || len(r.value) == 0 {
		return value, err
	}
	k := c.driver.responsesOf(r.function)
	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case r.isNegative(a):
		k.declares = true
	case string(value) != string(r.none()):
		if len(k.successes) < maxSuccesses {
			k.successes = append(k.successes, r.shapeOf(a, values))
		}
	case r.function == "read" && !k.learned:
		k.early[c.base] = r.shapeOf(a, values)
	case !k.meansNothingThere(r.shapeOf(a, values)):
		return nil, unrecognizedError{fmt.Errorf("%s has no value, and may be an error; if it means that nothing is stored there, list it in `missing:` of %s", a, r.field())}
	}
	return value, nil
}

// An unrecognizedError is a response with a success status whose meaning is unknown.
type unrecognizedError struct{ error }

// meansNothingThere reports whether a response without a value is no error. For a function other
// than read, no real example is known, so only a message that no success has had makes it one.
func (k *knownResponses) meansNothingThere(s shape) bool {
	if !k.learned {
		for path, text := range s.scalars {
			if messageField.MatchString(path) && !noError.MatchString(text) && !meansEmpty.MatchString(text) && !k.inSuccess(path, text) {
				return false
			}
		}
		return true
	}
	resembles := func(other shape) bool {
		for _, path := range slices.Concat(slices.Collect(maps.Keys(s.scalars)), slices.Collect(maps.Keys(other.scalars))) {
			if text := s.scalars[path]; text != other.scalars[path] && !k.inSuccess(path, text) && !k.isMetadata(path) {
				return false
			}
		}
		return true
	}
	// A store may also keep a key and lose its value.
	return slices.ContainsFunc(k.missing, resembles) || s.hasPlace && (s.isPlain() || slices.ContainsFunc(k.successes, resembles))
}

// inSuccess reports whether a response with a value has had a scalar at a path.
func (k *knownResponses) inSuccess(path, text string) bool {
	return text != "" && slices.ContainsFunc(k.successes, func(s shape) bool { return s.scalars[path] == text })
}

// isMetadata reports whether a path has something that any response may have, such as a revision or
// the leader's name, and that says nothing about the outcome.
func (k *knownResponses) isMetadata(path string) bool {
	return !messageField.MatchString(path) && slices.ContainsFunc(k.successes, func(s shape) bool {
		text := s.scalars[path]
		return text != "" && text != "true" && text != "false"
	})
}

// KnowsMissing reports whether the reads so far have shown beyond doubt how the store reports a
// missing key. Call it once the healthy cluster has been asked for a key that was never written. If
// it returns false, call [Driver.LearnMissing].
func (d *Driver) KnowsMissing() bool {
	if read := d.file.Client.HTTP["read"]; strings.Trim(read.Value, ".") == "" {
		return true // the whole response is the value
	}
	k := d.responsesOf("read")
	k.mu.Lock()
	defer k.mu.Unlock()
	k.missing = slices.DeleteFunc(slices.Collect(maps.Values(k.early)), func(s shape) bool { return !s.isPlain() })
	k.learned = k.learned || k.declares || len(k.missing) > 0
	return k.learned
}

// LearnMissing asks a node for a key that was never written, between two reads of a key that has
// just been written. It reports whether both of those had a value, so that the node cannot have
// been refusing reads.
func (d *Driver) LearnMissing(ctx context.Context, n harness.Node, t history.Test, written string) bool {
	all, err := d.requests(t)
	if err != nil {
		return false
	}
	c, r := d.client(n, all), all["read"]
	defer c.Close()
	hasValue := func() bool {
		value, err := c.Invoke(ctx, history.Op{F: "read", Key: written})
		return err == nil && string(value) != "null"
	}
	if !hasValue() {
		return false
	}
	values := map[string]string{"KEY": written + "-not"}
	a, err := c.do(ctx, r, values)
	if err != nil || !hasValue() {
		return false
	}
	k := d.responsesOf("read")
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.learned = true; !r.isNegative(a) {
		k.missing = append(k.missing, r.shapeOf(a, values))
	}
	return true
}
