package foreign

import (
	"bufio"
	"errors"
	"io"
	"strings"
	"testing"

	"rift/harness/need"
	"rift/internal/base/textfile"
)

// endless repeats a byte.
type endless byte

func (e endless) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = byte(e)
	}
	return len(p), nil
}

func TestEndlessLinesAreRefused(t *testing.T) {
	need.Full(t)
	for head, format := range map[string]Format{
		"\n{\"value\":\"": Formats[0],
		"\nnote":          Formats[1],
		"\n0 :ok :read ":  Formats[2],
	} {
		_, err := format.Load(bufio.NewReaderSize(io.MultiReader(strings.NewReader(head), endless('a')), 1<<16), Options{})
		if !errors.Is(err, textfile.ErrTooLarge) || !strings.HasPrefix(err.Error(), "line 2: ") {
			t.Errorf("%s: %v", format.Name, err)
		}
	}
}

func TestTooManyValues(t *testing.T) {
	for text, want := range map[string]error{"[1 2]": nil, "[1 2 3]": errValues} {
		p := parser{in: bufio.NewReader(strings.NewReader(text)), values: maxValues - 2}
		if _, err := p.form(0); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", text, err, want)
		}
	}
}
