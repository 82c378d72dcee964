package soak

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"

	"rift/internal/base/atomicfile"
	"rift/internal/search/ledger"
)

// The summaries in a soak's directory.
const (
	HTMLFile     = "soak.html"
	junitFile    = "soak.xml"
	markdownFile = "soak.md"
)

// Write saves a soak's record and its summaries in dir. The record comes first, since the summaries
// can be regenerated from it.
func Write(dir string, s *ledger.Soak) error {
	for _, file := range []struct {
		name  string
		write func(io.Writer, *ledger.Soak) error
	}{{ledger.File, writeRecord}, {HTMLFile, WriteHTML}, {junitFile, WriteJUnit}, {markdownFile, WriteMarkdown}} {
		f, err := atomicfile.Create(filepath.Join(dir, file.name))
		if err == nil {
			err = f.Close(file.write(f, s))
		}
		if err != nil {
			return fmt.Errorf("write %s: %w", file.name, err)
		}
	}
	return nil
}

// writeRecord writes what [json.MarshalIndent] would, but one run at a time. For all runs at once,
// the encoder would need several times as much memory as the record itself.
func writeRecord(w io.Writer, s *ledger.Soak) error {
	const end = "]\n}" // the runs are the last field
	head := *s
	head.Runs = s.Runs[:0]
	b, err := json.MarshalIndent(head, "", "  ")
	if err != nil {
		return err
	}
	if len(s.Runs) > 0 {
		b = bytes.TrimSuffix(b, []byte(end))
		for i := range s.Runs {
			run, err := json.MarshalIndent(&s.Runs[i], "    ", "  ")
			if err == nil {
				_, err = fmt.Fprintf(w, "%s\n    %s", b, run)
			}
			if b = []byte(","); err != nil {
				return err
			}
		}
		b = []byte("\n  " + end)
	}
	_, err = fmt.Fprintf(w, "%s\n", b)
	return err
}
