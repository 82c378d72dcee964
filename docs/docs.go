// Package docs holds the page of the manual that is compiled into rift.
package docs

import _ "embed"

// Agents is the page for coding agents, which `rift init --agents` copies into a project.
//
//go:embed guides/agents.md
var Agents string
