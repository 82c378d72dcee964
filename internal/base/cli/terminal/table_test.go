package terminal

import (
	"strings"
	"testing"
)

func TestTablesFit(t *testing.T) {
	faults := Table{Indent: 2, Head: []string{"kind", "planned", "proven"}, Rows: [][]string{{"kill", "12", "11"}, {"partition", "1", "1"}}}
	names := Table{Indent: 2, Rows: [][]string{{"register", "reads and writes over many independent registers"}, {"set", "adds elements"}}}
	for name, c := range map[string]struct {
		table   Table
		columns int
		want    string
	}{
		"into a pipe":    {faults, 0, "  kind        planned   proven\n  kill        12        11\n  partition   1         1\n"},
		"with less gaps": {faults, 28, "  kind       planned  proven\n  kill       12       11\n  partition  1        1\n"},
		"as a list":      {faults, 20, "  kill\n    planned 12,\n    proven 11\n  partition\n    planned 1,\n    proven 1\n"},
		"a long text":    {names, 40, "  register  reads and writes over many\n            independent registers\n  set       adds elements\n"},
		"no room for it": {names, 30, "  register\n    reads and writes over many\n    independent registers\n  set\n    adds elements\n"},
	} {
		var out strings.Builder
		if err := c.table.Write(NewWriter(&out, c.columns)); err != nil || out.String() != c.want {
			t.Errorf("%s: %v, got\n%s, want\n%s", name, err, out.String(), c.want)
		}
	}
}
