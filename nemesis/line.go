package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
)

// line is one line of a plan.
type line struct {
	lane, kind, target string
	args               map[string]string
	at, length         fault.Span
	every              time.Duration    // 0: once
	times              int              // at most; 0: until the main phase ends
	trigger            *history.Trigger // nil: the fault comes at its time
	untilFailover      bool
	untilNext          bool
	given              []string // names of the fields and arguments seen so far
}

// splitWords splits a line at its spaces, except within double quotes, and drops the comment.
func splitWords(source string) ([]string, error) {
	var words []string
	for rest := strings.TrimSpace(source); rest != "" && rest[0] != '#'; rest = strings.TrimLeft(rest, " \t\r") {
		if strings.HasPrefix(rest, "//") && (len(words) == 0 || !slices.Contains(lineFields, words[len(words)-1])) {
			return nil, errors.New("invalid comment: must start with #, not //")
		}
		end, quoted := 0, false
		for end < len(rest) && (quoted || rest[end] != ' ' && rest[end] != '\t') {
			switch {
			case rest[end] == '"':
				quoted = !quoted
			case rest[end] == '\\' && quoted:
				end++
			}
			end++
		}
		if quoted || end > len(rest) {
			return nil, errors.New("unterminated quote")
		}
		words = append(words, rest[:end])
		rest = rest[end:]
	}
	return words, nil
}

// parseLine parses the words of a line, and lets the kind validate its target and arguments.
func parseLine(words []string) (line, error) {
	l := line{args: make(map[string]string)}
	for len(words) > 0 {
		rest, err := l.take(words)
		if err != nil {
			return l, err
		}
		words = rest
	}
	switch {
	case l.kind == "":
		return l, errors.New("missing fault kind; the syntax is: at TIME [every TIME [times N]] KIND [TARGET] [name=value ...] for TIME")
	case l.length.Min <= 0:
		return l, errors.New("missing or zero duration: add one such as \"for 4s\"")
	case l.times > 0 && l.every == 0:
		return l, errors.New("\"times\" needs \"every\", as in \"every 10s times 3\"")
	}
	if l.lane == "" && !l.trigger.Follows() {
		l.lane = l.kind
	}
	kind, err := Find(l.kind)
	if err != nil {
		return l, err
	}
	if l.target == "" {
		l.target = kind.Targets[0]
	}
	if err := l.checkTrigger(); err != nil {
		return l, err
	}
	if l.untilFailover && !takesNodes(kind) {
		return l, fmt.Errorf(`"until failover" needs a fault that stops or cuts off nodes, not %s`, l.kind)
	}
	_, err = kind.New(l.fault())
	return l, err
}

// The words that follow "until".
const wordFailover, wordNext = "failover", "next"

// lineFields are the words that begin a field of a line.
var lineFields = slices.Concat([]string{"at", "every", "times", "for", "until", "lane"}, triggerFields)

// take reads the next field, and returns the words after it.
func (l *line) take(words []string) ([]string, error) {
	word := words[0]
	name, value, isArg := strings.Cut(word, "=")
	switch {
	case (word == wordOptional || word == wordThen) && l.kind == "" && beginsTrigger(words[1:]):
		return words[1:], cmp.Or(l.once(word), l.setTrigger(word, ""))
	case (word == wordOptional || word == wordThen) && l.kind == "" && !isKind(word):
		return nil, fmt.Errorf(`%q needs an event right after it, as in "%[1]s before sync:*.log"`, word)
	case slices.Contains(lineFields, word) && (word != "since" || l.kind != "" || !isKind(word)): // a user's fault may have that name
		if len(words) < 2 {
			return nil, fmt.Errorf("missing value after %q", word)
		}
		return words[2:], cmp.Or(l.once(word), l.set(word, words[1]))
	case isArg:
		return words[1:], cmp.Or(l.once(name+"="), l.argument(name, value))
	case l.kind == "":
		l.kind = word
	case l.target == "":
		l.target = word
	default:
		allowed := slices.DeleteFunc(slices.Clone(lineFields), func(field string) bool {
			return (field == "to" || field == "from") && !l.trigger.AtMessage()
		})
		return nil, fault.UnknownError{Field: "field", Given: word, Allowed: allowed, Or: "name=value"}
	}
	return words[1:], nil
}

// beginsTrigger reports whether words begin with an event. Only there are "optional" and "then"
// not the names of faults.
func beginsTrigger(words []string) bool {
	return len(words) > 0 && (slices.Contains(eventFields, words[0]) || words[0] == wordOptional || words[0] == wordThen)
}

func isKind(name string) bool {
	_, err := Find(name)
	return err == nil
}

// once returns an error if the line already has this field, or this argument if name ends with =.
func (l *line) once(name string) error {
	if slices.Contains(l.given, name) {
		return fmt.Errorf("%q appears twice", strings.TrimSuffix(name, "="))
	}
	l.given = append(l.given, name)
	return nil
}

func (l *line) set(field, value string) (err error) {
	switch field {
	case "at":
		l.at, err = parseSpan(field, value)
	case "for":
		l.length, err = parseSpan(field, value)
	case "every":
		l.every, err = parsePositive(field, value)
	case "times":
		if l.times, err = strconv.Atoi(value); err != nil || l.times < 1 {
			err = fmt.Errorf("invalid times %q: must be an integer of at least 1", value)
		}
	case "until":
		if l.untilFailover, l.untilNext = value == wordFailover, value == wordNext; !l.untilFailover && !l.untilNext {
			err = fmt.Errorf("invalid until %q: must be %s or %s", value, wordFailover, wordNext)
		}
	case "lane":
		l.lane = value
	default:
		err = l.setTrigger(field, value)
	}
	return err
}

func (l *line) argument(name, value string) (err error) {
	l.args[name], err = unquote(name, value)
	return err
}

// unquote returns a value without its double quotes, if it has any.
func unquote(name, value string) (string, error) {
	if !strings.Contains(value, `"`) {
		return value, nil
	}
	unquoted, err := strconv.Unquote(value)
	if err != nil {
		return "", fmt.Errorf("invalid %s %s: must be fully in double quotes, or contain none", name, value)
	}
	return unquoted, nil
}

// quote puts a value in double quotes if it needs them.
func quote(value string) string {
	if value == "" || strconv.Quote(value) != `"`+value+`"` || strings.Contains(value, " ") {
		return strconv.Quote(value)
	}
	return value
}

func parseSpan(field, text string) (fault.Span, error) {
	from, to, ranged := strings.Cut(text, "..")
	if !ranged {
		to = from
	}
	lo, err := time.ParseDuration(from)
	hi, hiErr := time.ParseDuration(to)
	if err != nil || hiErr != nil || lo < 0 || hi < lo || hi > fault.MaxTime {
		return fault.Span{}, fmt.Errorf("invalid %s %q: must be a duration such as 500ms or a range such as 1s..3s, at most %s", field, text, fault.MaxTime)
	}
	return fault.Span{Min: lo, Max: hi}, nil
}

func parsePositive(field, text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < time.Millisecond || d > fault.MaxTime {
		return 0, fmt.Errorf("invalid %s %q: must be a duration from 1ms to %s", field, text, fault.MaxTime)
	}
	return d, nil
}

// fault returns the line as a planned fault, with the lower bounds of its ranges.
func (l line) fault() history.PlannedFault {
	return history.PlannedFault{
		Lane: l.lane, Kind: l.kind, Target: l.target, Args: l.args, Trigger: l.trigger,
		At: history.Duration(l.at.Min), For: history.Duration(l.length.Min), UntilFailover: l.untilFailover, UntilNext: l.untilNext,
	}
}

// expand generates every repetition that starts within the main phase. None outlasts the phase.
func (l line) expand(r *rand.Rand, length time.Duration) []history.PlannedFault {
	var plan []history.PlannedFault
	for start := time.Duration(0); l.times == 0 || len(plan) < l.times; start += l.every {
		f := l.fault()
		f.At, f.For, f.Seed = history.Duration(start)+l.at.Draw(r), l.length.Draw(r), int64(r.Uint64()>>12)
		if time.Duration(f.At) >= length {
			break
		}
		f.For = min(f.For, history.Duration(length)-f.At)
		plan = append(plan, f)
		if l.every == 0 || len(plan) > maxFaults {
			break
		}
	}
	return plan
}
