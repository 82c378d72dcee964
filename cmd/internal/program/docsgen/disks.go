package docsgen

import (
	"fmt"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/diskmodel"
)

// diskStates returns the table that compares the disk models with real file systems, and its
// reasons as a numbered list.
func diskStates() (string, error) {
	header := []string{"State", "`loss=`"}
	for _, m := range diskmodel.Real {
		header = append(header, m.Name())
	}
	rows, reasons := [][]string{header}, []string(nil)
	for _, s := range diskmodel.States {
		losses := lists.Map(s.Losses, func(l diskmodel.Loss) string { return fmt.Sprintf("`%s`", l) })
		row := []string{s.Text, strings.Join(losses, ", ")}
		for _, m := range diskmodel.Real {
			switch grounds := s.On[m]; grounds {
			case "":
				row = append(row, "no")
			case diskmodel.Seen:
				row = append(row, string(grounds))
			default:
				reasons = append(reasons, fmt.Sprintf("%d. %s: %s.", len(reasons)+1, m.Name(), grounds))
				row = append(row, fmt.Sprintf("reason %d", len(reasons)))
			}
		}
		rows = append(rows, row)
	}
	return table(rows) + "\n" + strings.Join(reasons, "\n"), nil
}
