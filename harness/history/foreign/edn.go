package foreign

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"rift/harness/history"
	"rift/internal/base/textfile"
)

// readEDN reads a history of maps, one after the other or all in one vector or list. Fields that
// no checker needs are ignored.
func readEDN(in *bufio.Reader, s *sequence) (history.Damage, error) {
	p := &parser{in: in, line: 1}
	var unnamed anonymous
	var completions []Event // of a history that has no invocations
	damage, err := p.each(s, func(o operation) error {
		e, err := o.event()
		if err != nil {
			return err
		}
		if e.F == "" {
			e.F = "txn" // Elle's histories leave it out
		}
		e.Line = p.start
		nameless := !o.given[fieldProcess] || o.fields[fieldProcess].kind == null
		if bare := nameless && e.Type != history.Invoke && e.F == "txn"; bare && s.n == len(completions) {
			// Nothing says when these transactions ran, so they all overlap.
			e.Process, e.Time, e.Timed = len(completions), 0, false
			completions = append(completions, e)
			e.Type, e.Error = history.Invoke, ""
		} else if len(completions) > 0 {
			return errors.New("invalid operation: must be a completed transaction without a process, like those before it")
		} else if nameless {
			if err := unnamed.process(&e.Op, s.n == 0); err != nil {
				return err
			}
		}
		return s.add(e)
	})
	for i := 0; i < len(completions) && err == nil; i++ {
		err = s.add(completions[i])
	}
	return damage, err
}

// each calls take for every operation in the text, and returns where the text was damaged.
func (p *parser) each(s *sequence, take func(operation) error) (history.Damage, error) {
	for {
		f, err := p.top()
		if errors.Is(err, io.EOF) {
			return history.Damage{}, nil
		}
		if err == nil {
			err = eachIn(f, take)
		}
		if s.refused != nil {
			return history.Damage{}, s.refused
		}
		if err != nil {
			return p.damage(err)
		}
	}
}

// eachIn calls take for the operations of a form, which is a map or a list of maps.
func eachIn(f form, take func(operation) error) error {
	all := []form{f}
	if f.kind == list {
		all = f.items
	}
	for _, one := range all {
		o, err := operationOf(one)
		if err == nil {
			err = take(o)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// damage returns the damage of a file that could not be read from the current form on.
func (p *parser) damage(why error) (history.Damage, error) {
	if errors.Is(why, textfile.ErrTooLarge) {
		return history.Damage{}, atLine(p.start, why)
	}
	d := history.Damage{Line: p.start, Reason: why.Error()}
	// inside brackets, a cut is no sign of an interrupted run: the file was not written line by
	// line
	d.Unfinished = p.line == p.start && errors.Is(why, errCut) && p.open == 0
	d.Dropped = p.line - p.start + 1
	tail, err := skipLine(p.in)
	if tail == 0 && err != nil && p.last == '\n' && d.Dropped > 1 {
		d.Dropped-- // the current line is empty
	}
	if err == nil {
		var rest int
		rest, err = countLines(p.in)
		d.Dropped += rest
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return d, err
}

// countLines counts the lines that are left and not empty.
func countLines(in *bufio.Reader) (n int, err error) {
	for err == nil {
		var size int
		if size, err = skipLine(in); size > 0 {
			n++
		}
	}
	return n, err
}

// skipLine discards the rest of a line of any length. It returns 0 if that was blank.
func skipLine(in *bufio.Reader) (size int, err error) {
	for {
		piece, err := in.ReadSlice('\n')
		if size += len(bytes.TrimSpace(piece)); !errors.Is(err, bufio.ErrBufferFull) {
			return size, err
		}
	}
}

// anonymous assigns processes to operations that have none.
type anonymous struct {
	begun bool
	made  int          // how many processes it has made
	open  []history.Op // invocations without a completion so far
}

// process gives each invocation a new process. A completion gets the process of the latest open
// invocation of the same function, preferably one with the same argument.
func (a *anonymous) process(o *history.Op, first bool) error {
	a.begun = a.begun || first && o.Type == history.Invoke
	if !a.begun {
		return errors.New("missing process: must be a number or :nemesis")
	}
	if o.Type == history.Invoke {
		o.Process = a.made
		a.made++
		a.open = append(a.open, *o)
		return nil
	}
	at := -1
	for i, open := range a.open {
		same := string(open.Value) == string(o.Value)
		if open.F == o.F && (at < 0 || same || string(a.open[at].Value) != string(o.Value)) {
			at = i
		}
	}
	if at < 0 {
		return errors.New("missing process, and no operation with the same f is open")
	}
	o.Process = a.open[at].Process
	a.open = append(a.open[:at], a.open[at+1:]...)
	return nil
}
