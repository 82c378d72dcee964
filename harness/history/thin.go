package history

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// ThinnedFile is in folders that Thin has thinned. It says when and why.
const ThinnedFile = "thinned.txt"

// bulky lists the large files of a run's folder. The test, the plan, the faults that ran and the
// verdicts are small.
var bulky = []string{HistoryFile, ExchangesFile, ViewsFile, ClocksFile, EvidenceFile, PhasesFile, OpsFile, ReportFile, NodesDir, AssertionsDir, ProgramFile, ProgramsDir}

// Thin removes the large files from a run's folder. The run keeps its verdict and can be repeated,
// but it cannot be judged again.
func Thin(dir, why string) error {
	note := fmt.Sprintf("History, logs and report were removed at %s: %s. The command that makes the run again is in %s.\n", time.Now().UTC().Format(time.RFC3339), why, TestFile)
	if err := WriteFile(filepath.Join(dir, ThinnedFile), []byte(note)); err != nil {
		return fmt.Errorf("thin a run: %w", err)
	}
	var errs []error
	for _, name := range bulky {
		errs = append(errs, os.RemoveAll(filepath.Join(dir, name)))
	}
	return errors.Join(errs...)
}

// thinned returns an error if a run was thinned.
func thinned(dir string) error {
	note, err := os.ReadFile(filepath.Join(dir, ThinnedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return fmt.Errorf("%s cannot be judged again: %s", dir, note)
}
