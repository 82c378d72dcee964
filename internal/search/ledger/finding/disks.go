package finding

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/diskmodel"
	"rift/internal/prose"
)

// realStates says whether real file systems leave the states that a kind of loss can leave on a
// disk model, after some file calls. It is empty for the losses that aim at no particular state.
func realStates(disk, loss string, calls []history.FileCall) string {
	m, l := cmp.Or(diskmodel.Model(disk), diskmodel.Ext4), diskmodel.Loss(loss)
	if l == diskmodel.All || len(calls) == 0 {
		return ""
	}
	states := slices.DeleteFunc(slices.Clone(diskmodel.States), func(s diskmodel.State) bool {
		made := slices.ContainsFunc(calls, func(c history.FileCall) bool { return c.Call == s.Call })
		return !slices.Contains(s.Losses, l) || s.Call != "" && !made
	})
	if m == diskmodel.Strict {
		return onAny(states)
	}
	return onOne(m, states)
}

// onOne says which of some states a real file system has left, and why it can leave others.
func onOne(m diskmodel.Model, states []diskmodel.State) string {
	var seen, sentences []string
	for _, s := range states {
		switch grounds := s.On[m]; grounds {
		case "":
		case diskmodel.Seen:
			seen = append(seen, s.Text)
		default:
			sentences = append(sentences, fmt.Sprintf("Rift's own tests have not seen %s leave %s, but %s.", m.Name(), s.Text, grounds))
		}
	}
	if len(seen) > 0 {
		sentences = slices.Insert(sentences, 0, fmt.Sprintf("After a crash, real %s has left %s.", m.Name(), prose.List(seen)))
	}
	return strings.Join(sentences, " ")
}

// onAny says which real file systems leave each of some states, if any does.
func onAny(states []diskmodel.State) string {
	var beginnings []string // of the sentences
	texts := make(map[string][]string)
	for _, s := range states {
		var seen, reasoned []string
		for _, m := range diskmodel.Real {
			if s.On[m] == diskmodel.Seen {
				seen = append(seen, m.Name())
			} else if s.On[m] != "" {
				reasoned = append(reasoned, m.Name())
			}
		}
		beginning := "Unlike the models of ext4, XFS and btrfs, the strict disk can leave"
		if len(seen) > 0 {
			beginning = fmt.Sprintf("After a crash, real %s left", prose.List(seen))
		} else if len(reasoned) > 0 {
			beginning = fmt.Sprintf("By design, %s can leave", prose.List(reasoned))
		}
		if texts[beginning] == nil {
			beginnings = append(beginnings, beginning)
		}
		texts[beginning] = append(texts[beginning], s.Text)
	}
	for i, b := range beginnings {
		beginnings[i] = fmt.Sprintf("%s %s.", b, prose.List(texts[b]))
	}
	return strings.Join(beginnings, " ")
}
