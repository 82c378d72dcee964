//go:build linux && amd64

package native

import (
	"fmt"
	"strings"
)

// describeLacks returns lines for the error of a failed run, with the calls and files that the
// nodes have lacked last. Nodes that have lacked the same share their lines.
func (s *supervisor) describeLacks() (text string) {
	var lists []string
	nodes := make(map[string][]string)
	for _, n := range s.nodes {
		lacks, list := n.machine.Lacks(), ""
		if len(lacks.Calls) > 0 {
			list += "\n    refused calls: " + strings.Join(lacks.Calls, ", ")
		}
		if len(lacks.Files) > 0 {
			list += "\n    missing files: " + strings.Join(lacks.Files, ", ")
		}
		if list != "" && nodes[list] == nil {
			lists = append(lists, list)
		}
		nodes[list] = append(nodes[list], n.Name)
	}
	for _, list := range lists {
		text += fmt.Sprintf("\nThe simulation lacks what %s asked for, the latest last; most programs do without these:%s", strings.Join(nodes[list], ", "), list)
	}
	return text
}
