package starter

import (
	"os"
	"path/filepath"

	"rift/docs"
	"rift/internal/base/cli/usage"
)

// AgentsFile has the instructions for coding agents. It is not AGENTS.md, since many projects have
// their own.
const AgentsFile = "RIFT.md"

// Agents returns the instructions for coding agents, or an error if dir has such a file already.
func Agents(dir string) ([]File, error) {
	path := filepath.Join(dir, AgentsFile)
	if _, err := os.Lstat(path); err == nil {
		return nil, usage.Errorf("will not overwrite %s; delete it first", path)
	}
	doc := "instructions for coding agents; mention it in your AGENTS.md"
	return []File{{Path: AgentsFile, Doc: doc, Text: docs.Agents}}, nil
}
