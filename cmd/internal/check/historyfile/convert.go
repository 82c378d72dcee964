package historyfile

import (
	"bufio"
	"io"
	"maps"
	"slices"

	"rift/harness/history"
	"rift/harness/history/foreign"
	"rift/harness/history/jepsen"
	"rift/internal/base/cli/usage"
)

// writers maps each output format to the constructor of its writer.
var writers = map[string]func(io.Writer) func(history.Op) error{
	"jsonl": jsonWriter,
	"edn":   func(out io.Writer) func(history.Op) error { return jepsen.NewWriter(out).Write },
}

func jsonWriter(out io.Writer) func(history.Op) error {
	var line []byte
	return func(op history.Op) error {
		line = append(op.AppendJSON(line[:0]), '\n')
		_, err := out.Write(line)
		return err
	}
}

// CheckFormat returns an error if a history cannot be written in the format.
func CheckFormat(flag, format string) error {
	return usage.OneOf(flag, format, slices.Sorted(maps.Keys(writers)))
}

// Convert writes a history in the given format. By default it converts JSON Lines to EDN, and
// everything else to JSON Lines. It returns the number of events written, and the damage at which
// it stopped, if any.
func Convert(out io.Writer, s Source, format string) (events int, damage history.Damage, err error) {
	err = s.read(func(in *bufio.Reader, from foreign.Format) (err error) {
		write := writers[target(format, from)](out)
		damage, err = from.Read(in, s.Options, func(e foreign.Event) error {
			events++
			return write(e.Op)
		})
		return err
	})
	return events, damage, err
}

// target returns the output format for an input format.
func target(given string, from foreign.Format) string {
	switch {
	case given != "":
		return given
	case from.Name == "jsonl":
		return "edn"
	}
	return "jsonl"
}
