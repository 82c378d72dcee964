package merge

import (
	"fmt"
	"slices"
	"strings"

	"rift/internal/search/ledger"
)

// checkMatch returns an error that names the sources whose settings differ from the most common.
func checkMatch(sources []source) error {
	usual, most, counts := sources[0], 0, make(map[string]int)
	for _, s := range sources {
		key := fmt.Sprint(s.settings)
		if counts[key]++; counts[key] > most {
			usual, most = s, counts[key]
		}
	}
	var odd []string
	for _, s := range sources {
		if diff := s.settings.Diff(usual.settings); diff != "" {
			odd = append(odd, s.dir+" has "+diff)
		}
	}
	if len(odd) > 0 {
		return fmt.Errorf("some parts do not match %s; rerun them or leave them out:\n  %s", usual.dir, list(odd, "\n  "))
	}
	return nil
}

// account reports which parts are missing, unfinished or duplicated.
func account(sources []source) ledger.Merged {
	a := ledger.Merged{Parts: sources[0].part.Count}
	byIndex := make(map[int][]source)
	for _, s := range sources {
		byIndex[s.part.Index] = append(byIndex[s.part.Index], s)
	}
	var missing []int
	for i := 1; i <= a.Parts; i++ {
		copies := byIndex[i]
		switch {
		case len(copies) == 0:
			missing = append(missing, i)
		case slices.ContainsFunc(copies, func(s source) bool { return s.unfinished == "" }):
			a.Finished++
		default:
			a.Notes = append(a.Notes, fmt.Sprintf("unfinished: part %d, %s, in %s", i, copies[0].unfinished, copies[0].dir))
		}
		for j := 1; j < len(copies); j++ {
			a.Notes = append(a.Notes, fmt.Sprintf("duplicate: part %d, in %s and %s; each run counts once", i, copies[0].dir, copies[j].dir))
		}
	}
	if len(missing) > 0 {
		a.Notes = append(a.Notes, "missing: part "+ranges(missing))
	}
	return a
}

// ranges formats ascending numbers as in "2, 5..9".
func ranges(numbers []int) string {
	var all []string
	for len(numbers) > 0 {
		n := 1
		for n < len(numbers) && numbers[n] == numbers[0]+n {
			n++
		}
		text := fmt.Sprint(numbers[0])
		if n > 1 {
			text += fmt.Sprint("..", numbers[n-1])
		}
		all, numbers = append(all, text), numbers[n:]
	}
	return strings.Join(all, ", ")
}

// list joins the first few items, and counts the others.
func list(items []string, sep string) string {
	const shown = 5
	if more := len(items) - shown; more > 0 {
		items = append(items[:shown:shown], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(items, sep)
}
