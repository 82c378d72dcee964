package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"rift/harness/history"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/processes"
	"rift/nemesis/lossyfs"
)

// This file reads and writes the trigger of a line: after rename:*.tmp nth 2 within 10s.

// The words that begin the fields of a trigger. One of eventFields names the event.
var (
	eventFields   = []string{history.OnBefore, history.OnAfter, "on"}
	triggerFields = slices.Concat(eventFields, []string{"nth", "straddle", "by", "to", "from", "during", "since", "plus", "stall", "within", "latest"})
)

// The words of a trigger that take no value.
const (
	wordOptional = "optional"
	wordThen     = "then"
)

// wordOthers follows "by" in place of a node.
const wordOthers = "others"

// namedEvents are the events that follow "on".
var namedEvents = []string{
	history.OnLog, history.OnLeader, history.OnFault, history.OnPoint, history.OnSend, history.OnReceive, history.OnFunction,
	history.OnRequest, history.OnResponse, history.OnUnsyncedSend, history.OnRareCode, history.OnRareMessage, history.OnRareSync,
}

// anyCall stands for every kind of file call.
const anyCall = "any"

var stages = []string{history.StageStart, history.StageRecovery, history.StageServing, history.StageShutdown}

// startKinds lists the kinds that can hit a cluster that has not formed yet.
var startKinds = []string{processes.Kill.Name, disks.Power.Name, disks.Error.Name, disks.Slow.Name}

// setTrigger sets one of triggerFields, or a word without a value.
func (l *line) setTrigger(field, value string) (err error) {
	if l.trigger == nil {
		l.trigger = new(history.Trigger)
	}
	t := l.trigger
	switch field {
	case wordOptional:
		t.Optional = true
	case wordThen:
		t.Then = true
	case history.OnBefore, history.OnAfter, "on":
		if t.On != "" {
			return errors.New(`a fault waits for one event: use only one of "before", "after" and "on"`)
		}
		return parseEvent(t, field, value)
	case "nth":
		if t.Nth, err = strconv.Atoi(value); err != nil || t.Nth < 1 {
			return fmt.Errorf("invalid nth %q: must be an integer of at least 1", value)
		}
	case "straddle":
		if t.Straddle, err = strconv.Atoi(value); err != nil || t.Straddle < 1 {
			return fmt.Errorf("invalid straddle %q: must be an integer of at least 1", value)
		}
	case "by":
		if t.Others = value == wordOthers; t.Others {
			break
		}
		if t.Node = value; len(fault.NamedNodes(value)) != 1 {
			return fmt.Errorf("invalid by %q: must be one node, such as n2, or %s", value, wordOthers)
		}
	case "to", "from":
		if t.Peer = value; value != fault.Clients && len(fault.NamedNodes(value)) != 1 {
			return fmt.Errorf("invalid %s %q: must be one node, such as n2, or clients", field, value)
		}
	case "during":
		if t.Stage = value; !slices.Contains(stages, value) {
			return fault.UnknownError{Field: "during", Given: value, Allowed: stages}
		}
	case "since":
		if t.SinceHeal = true; value != history.StepHeal {
			return fmt.Errorf("invalid since %q: must be %s", value, history.StepHeal)
		}
	case "plus", "stall":
		if t.Delay > 0 {
			return errors.New(`use only one of "plus" and "stall"`)
		}
		d, err := parsePositive(field, value)
		t.Delay, t.Stall = history.Duration(d), field == "stall"
		return err
	case "within", "latest":
		if t.Within > 0 {
			return errors.New(`use only one of "within" and "latest"`)
		}
		d, err := parsePositive(field, value)
		t.Within, t.Anyway = history.Duration(d), field == "latest"
		return err
	}
	return nil
}

// parseEvent parses the value of one of eventFields: a name, and perhaps a colon and what to match.
func parseEvent(t *history.Trigger, field, value string) (err error) {
	name, match, _ := strings.Cut(value, ":")
	if t.Match, err = unquote(name, match); err != nil {
		return err
	}
	if field != "on" {
		t.On, t.Call = field, name
		if calls := append(slices.Clone(lossyfs.Calls), lossyfs.CallRead, anyCall); !slices.Contains(calls, name) {
			return fault.UnknownError{Field: "file call", Given: name, Allowed: calls}
		}
		if name == lossyfs.CallRead && field == history.OnAfter {
			return errors.New(`a read changes nothing, so it has no "after": use "before read"`)
		}
		if _, err := path.Match(t.Match, ""); err != nil || path.IsAbs(t.Match) {
			return fmt.Errorf("invalid path %q: must be a pattern within the data directory, such as *.db or snapshots/*", t.Match)
		}
		return nil
	}
	switch t.On = name; name {
	case history.OnLog:
		if _, err := regexp.Compile(t.Match); err != nil || t.Match == "" {
			return fmt.Errorf(`invalid log pattern %q: must be a regular expression, as in log:"saved snapshot"`, t.Match)
		}
	case history.OnFunction:
		if t.Match == "" {
			return errors.New("missing name after function: use function:NAME, as in function:(*store).compact")
		}
	case history.OnRequest, history.OnResponse, history.OnRareCode, history.OnRareMessage, history.OnRareSync: // any name may come
	case history.OnFault:
		_, err = Find(t.Match)
	case history.OnSend, history.OnReceive, history.OnUnsyncedSend:
		if !utf8.ValidString(t.Match) { // which JSON cannot hold
			t.Match = fmt.Sprintf("%#x", t.Match)
		}
		_, err = network.Content(t.Match)
	case history.OnLeader, history.OnPoint:
		if t.Match != "" {
			return fmt.Errorf("invalid event %q: %s takes no pattern", value, name)
		}
	default:
		err = fault.UnknownError{Field: "event", Given: name, Allowed: namedEvents}
	}
	return err
}

// checkTrigger returns an error if the fields of the line's trigger do not fit together.
func (l line) checkTrigger() error {
	t := l.trigger
	switch {
	case t == nil:
	case t.On == "":
		field := l.given[slices.IndexFunc(l.given, func(name string) bool { return slices.Contains(triggerFields, name) })]
		return fmt.Errorf(`%q needs an event, as in "after sync:*.log" or "on leader-change"`, field)
	case t.Stage != "" && !t.AtCall():
		return fmt.Errorf(`"during" needs a file call or a crash point, not %s`, t.On)
	case t.Stall && !t.AtCall():
		return fmt.Errorf(`"stall" needs a file call or a crash point, not %s; use "plus"`, t.On)
	case t.Straddle > 0 && t.Call == "":
		return fmt.Errorf(`"straddle" needs a file call, not %s`, t.On)
	case (t.Node != "" || t.Others) && !t.AtNode():
		return fmt.Errorf(`"by" needs a file call, a crash point, a message, a request, a function or a log line, not %s`, t.On)
	case slices.Contains(l.given, "to") && (!t.AtMessage() || t.On == history.OnReceive):
		return fmt.Errorf(`"to" needs "on send", not %s`, t.On)
	case slices.Contains(l.given, "from") && t.On != history.OnReceive:
		return fmt.Errorf(`"from" needs "on receive", not %s`, t.On)
	case t.Peer != "" && t.Peer != fault.Clients && t.Peer == cmp.Or(t.Node, l.target):
		return fmt.Errorf(`%s would be at both ends of the message: name the node that it is sent or received "by"`, t.Peer)
	case t.On == history.OnPoint && t.Nth > 0:
		return errors.New(`"nth" cannot be used with crash-point, which picks the occurrence itself`)
	case t.On == history.OnRareCode && t.Nth > 0:
		return errors.New(`"nth" cannot be used with rare-code, which sees each place only once; use "on function"`)
	case t.SinceHeal && !t.Then:
		return errors.New(`"since heal" needs "then", which names the fault`)
	case t.Others && !t.Then:
		return errors.New(`"by others" needs "then", which names the fault`)
	case t.Then && l.every > 0:
		return errors.New(`"then" follows one fault, so it cannot have "every"`)
	case t.Then && t.AtStart():
		return errors.New(`"then" cannot be used "during start"`)
	case t.AtStart() && (l.at.Max > 0 || l.every > 0):
		return errors.New(`"during start" comes before the main phase, so it cannot have "at" or "every"`)
	case t.AtStart() && (strings.Contains(l.target, Leader) || strings.Contains(l.target, fault.Followers)):
		return fmt.Errorf(`invalid target %q: there is no leader yet "during start"; use one, all or node names`, l.target)
	case t.AtStart() && !slices.Contains(startKinds, BaseOf(l.kind)):
		return fault.UnknownError{Field: `fault "during start"`, Given: l.kind, Allowed: startKinds}
	}
	return nil
}

// triggerText formats a trigger as the fields of a line.
func triggerText(t history.Trigger) string {
	text := "on " + t.On
	if t.Call != "" {
		text = t.On + " " + t.Call
	}
	if t.Then {
		text = wordThen + " " + text
	}
	if t.Optional {
		text = wordOptional + " " + text
	}
	if t.Match != "" {
		text += ":" + quote(t.Match)
	}
	if t.Nth > 1 {
		text += fmt.Sprintf(" nth %d", t.Nth)
	}
	if t.Straddle > 0 {
		text += fmt.Sprintf(" straddle %d", t.Straddle)
	}
	if t.Node != "" {
		text += " by " + t.Node
	} else if t.Others {
		text += " by " + wordOthers
	}
	switch {
	case t.Peer == "":
	case t.On != history.OnReceive:
		text += " to " + t.Peer
	default:
		text += " from " + t.Peer
	}
	if t.Stage != "" {
		text += " during " + t.Stage
	}
	if t.SinceHeal {
		text += " since " + history.StepHeal
	}
	switch {
	case t.Stall:
		text += " stall " + t.Delay.String()
	case t.Delay > 0:
		text += " plus " + t.Delay.String()
	}
	switch {
	case t.Anyway:
		text += " latest " + t.Within.String()
	case t.Within > 0:
		text += " within " + t.Within.String()
	}
	return text
}
