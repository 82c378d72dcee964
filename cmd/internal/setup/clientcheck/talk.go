package clientcheck

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/nearest"
	"rift/internal/base/lists"
)

// Talk is an interactive session with the nodes of a system.
type Talk struct {
	Functions []string
	Nodes     []string // by name
	Open      func(ctx context.Context, node int) (harness.Client, error)
	Timeout   time.Duration // of each operation
	Prompt    bool          // whether to print a prompt
	Out       io.Writer
	After     func() // called after each operation; may be nil

	node   int
	client harness.Client // of the node; nil if there is none
}

// Run executes the lines of in until the input ends or ctx is done.
func (t *Talk) Run(ctx context.Context, in io.Reader) error {
	lines := make(chan string)
	go func() { // it may wait for a line forever
		defer close(lines)
		for s := bufio.NewScanner(in); s.Scan(); {
			select {
			case lines <- s.Text():
			case <-ctx.Done():
				return
			}
		}
	}()
	defer func() { t.leave() }()
	for {
		if t.Prompt {
			fmt.Fprintf(t.Out, "%s> ", t.Nodes[t.node])
		}
		select {
		case line, more := <-lines:
			if !more {
				if t.Prompt {
					fmt.Fprintln(t.Out)
				}
				return nil
			}
			if err := t.line(ctx, line); err != nil {
				return err
			}
		case <-ctx.Done():
			return nil // Ctrl-C is a normal way to exit
		}
	}
}

// line executes one line: an operation, a node name, or a node name followed by an operation.
func (t *Talk) line(ctx context.Context, line string) error {
	line = strings.TrimSpace(line)
	first, rest, _ := strings.Cut(line, " ")
	if i := slices.Index(t.Nodes, first); i >= 0 {
		t.leave()
		t.node, line = i, strings.TrimSpace(rest)
	}
	if line == "" || strings.HasPrefix(line, "#") {
		return nil
	}
	op, err := ParseOperation(line, t.Functions)
	if err != nil {
		fmt.Fprintln(t.Out, err)
		return nil
	}
	if t.client == nil {
		if t.client, err = t.Open(ctx, t.node); err != nil {
			return err
		}
	}
	start := time.Now()
	value, err := invoke(ctx, t.client, op, t.Timeout)
	took := time.Since(start)
	if t.After != nil {
		t.After()
	}
	t.print(value, err, took)
	if err != nil && !errors.Is(err, harness.ErrDidNotHappen) {
		t.leave() // as in a run
	}
	return nil
}

func (t *Talk) print(value json.RawMessage, err error, took time.Duration) {
	outcome := Outcome(err)
	switch {
	case err == nil && value != nil:
		outcome += " " + string(value)
	case err != nil && outcome != mismatch:
		outcome += ": " + err.Error()
	}
	if t.Prompt {
		outcome += fmt.Sprintf("   (%s)", took.Round(10*time.Microsecond))
	}
	fmt.Fprintln(t.Out, outcome)
}

// leave closes the connection.
func (t *Talk) leave() {
	if t.client != nil {
		t.client.Close()
		t.client = nil
	}
}

// ParseOperation parses a function, an optional key (which must not be valid JSON), and a JSON
// value. Several values form an array, as in "cas r1 3 4".
func ParseOperation(line string, functions []string) (op history.Op, err error) {
	f, rest, _ := strings.Cut(line, " ")
	if !slices.Contains(functions, f) {
		return op, fmt.Errorf("unknown function %q%s", f, nearest.Hint(f, functions))
	}
	op.F, rest = f, strings.TrimSpace(rest)
	if word, after, _ := strings.Cut(rest, " "); word != "" && !strings.ContainsAny(word[:1], `[{"`) && !json.Valid([]byte(word)) {
		op.Key, rest = word, after
	}
	var values []json.RawMessage
	for d := json.NewDecoder(strings.NewReader(rest)); ; {
		var v json.RawMessage
		if err := d.Decode(&v); err == io.EOF {
			break
		} else if err != nil {
			return op, fmt.Errorf(`invalid value %s: must be JSON, such as 3 or "text"`, strings.TrimSpace(rest))
		}
		values = append(values, v)
	}
	switch len(values) {
	case 0:
	case 1:
		op.Value = values[0]
	default:
		op.Value = slices.Concat([]byte("["), bytes.Join(raw(values), []byte(",")), []byte("]"))
	}
	return op, nil
}

func raw(values []json.RawMessage) [][]byte {
	return lists.Map(values, func(v json.RawMessage) []byte { return v })
}
