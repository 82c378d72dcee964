//go:build linux

package lossyfs

import (
	"math/rand/v2"
	"os"
	"strings"
	"testing"
)

func TestAKeptFileLosesNothingAndTheOthersAsMuchAsBefore(t *testing.T) {
	written, left := sectors(strings.Repeat("n", 40)), make(map[bool]string)
	for _, keep := range [][]string{nil, {"log-#"}} {
		f := mount(t, Options{})
		for _, name := range []string{"log-7", "table"} {
			if _, err := file(t, f, name, []byte(sectors(strings.Repeat("o", 40)))).WriteAt([]byte(written), 0); err != nil {
				t.Fatal(err)
			}
		}
		lost, err := f.PowerFailKeeping(keep, TornSectors, rand.New(rand.NewPCG(1, 1)))
		if err != nil || f.Remount() != nil || len(lost.Files) != 2-len(keep) {
			t.Fatalf("keeping %q, it lost %+v: %v", keep, lost, err)
		}
		if keep != nil {
			checkFile(t, f.at("log-7"), written)
		}
		table, _ := os.ReadFile(f.at("table"))
		left[keep != nil] = string(table)
	}
	if left[true] != left[false] {
		t.Error("keeping the log has changed what the table lost")
	}
}
