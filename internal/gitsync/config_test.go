package gitsync

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestBadConfig(t *testing.T) {
	const top = "repository: r\nendpoints: ['127.0.0.1:1']\n"
	for _, c := range [][2]string{
		{"", "repository: missing"},
		{"areas: [", "invalid YAML: line"},
		{"repository: https://ann:secret@example.org/r", "the URL has a password"},
		{top + "intervall: 1s", `line 3: unknown field "intervall"; did you mean "interval"?`},
		{top + "interval: 5", "`5` given, a duration such as 10s expected"},
		{top + "areas: [{folder: a, onwer: git}]", `did you mean "owner"?`},
		{top + "areas: [{folder: a}]", `areas[0].owner: "" given`},
		{top + "areas: [{folder: ../a, owner: git}]", `areas[0].folder: "../a" given`},
		{top + "areas: [{folder: a, owner: git, prefix: .sync/a/}]", "lie outside .sync/"},
		{top + "areas: [{folder: a, owner: r, winner: stor}]", `did you mean "store"?`},
		{top + "areas: [{folder: a, owner: r, secrets: ['[']}]", `secrets: "[" given`},
		{top + "areas: [{folder: a, owner: r}, {folder: a/b, owner: s}]", `areas[1].folder: "a/b" overlaps "a"`},
		{top + "areas: [{folder: a, owner: r}, {folder: b, prefix: a/, owner: s}]", `areas[1].prefix: "a/" overlaps`},
	} {
		file := filepath.Join(t.TempDir(), "sync.yaml")
		must(0, os.WriteFile(file, []byte(c[0]), 0o600))
		_, err := Load(file)
		contains(t, fmt.Sprint(err), c[1])
	}
}
