package main

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rift/internal/base/cli/nearest"
	"rift/internal/base/lists"
)

// A member is a member of the cluster, as its nodes know it.
type member struct {
	ID    string `json:"id"`
	HTTP  string `json:"http"` // "": the node has not reported it yet
	Raft  string `json:"raft"`
	Voter bool   `json:"voter"`
}

type memberList struct {
	Members []member `json:"members"`
}

func (l memberList) sort() {
	slices.SortFunc(l.Members, func(a, b member) int { return strings.Compare(a.ID, b.ID) })
}

func (a *app) membersCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "members",
		Short: "List the members of the cluster, or remove one",
		Long: `Members lists the cluster's members according to the first node that responds. Nonvoters are nodes that are still
catching up. A node becomes a member once it has started and asked to join.`,
		Example: `  clusterctl members
  clusterctl members --json
  clusterctl members remove node5`,
		Args: subcommand,
		RunE: func(c *cobra.Command, _ []string) error {
			list, err := a.members(c)
			if err != nil {
				return err
			}
			return a.printMembers(list)
		},
	}
	c.AddCommand(a.removeMemberCommand(), a.promoteMemberCommand())
	return a.keyFlags(c)
}

func (a *app) removeMemberCommand() *cobra.Command {
	return a.keyFlags(&cobra.Command{
		Use:   "remove ALIAS",
		Short: "Remove a node from the cluster",
		Long: `Remove takes a member out of the cluster, whether or not it is running. It fails if the remaining members would not
have a live majority. A removed node exits, either now or when it next starts. To add it again, delete its data
(data_dir/ALIAS/data) and start it.` + changeHelp,
		Example: `  clusterctl stop node5
  clusterctl members remove node5`,
		Args: exactly("ALIAS"), ValidArgsFunction: a.aliases,
		RunE: func(c *cobra.Command, args []string) error {
			list, err := a.members(c)
			if err != nil {
				return err
			}
			ids := lists.Map(list.Members, func(m member) string { return m.ID })
			if !slices.Contains(ids, args[0]) {
				return usagef("unknown member %q%s", args[0], nearest.Hint(args[0], ids))
			}
			r := request{method: http.MethodDelete, path: "/v1/members/" + url.PathEscape(args[0]), changes: true}
			if err := a.ask(c, r, &list); err != nil {
				return fmt.Errorf("remove %s: %w", args[0], err)
			}
			list.sort()
			return a.printMembers(list)
		},
	})
}

func (a *app) promoteMemberCommand() *cobra.Command {
	c := a.remote(remote{
		use: "promote ALIAS", short: "Make a learner a voter",
		long: "Promote turns a node that was started with -learner into a voter. It fails if the node has not caught up yet,\n" +
			"and does nothing if the node is already a voter." + needsRoot,
		example: "  clusterctl members promote node4", arguments: []string{"ALIAS"},
		text:    "ID\tROLE\n{{range .members}}{{.id}}\t{{if .voter}}voter{{else}}nonvoter{{end}}\n{{end}}",
		request: route(http.MethodPost, "/v1/members/%s/promote"),
	})
	c.ValidArgsFunction = a.aliases
	return c
}

// members returns the members of the cluster, sorted.
func (a *app) members(c *cobra.Command) (list memberList, err error) {
	err = a.ask(c, request{method: http.MethodGet, path: "/v1/members"}, &list)
	list.sort()
	return list, err
}

func (a *app) printMembers(list memberList) error {
	if a.json {
		return printJSON(a.out, list)
	}
	rows := [][]string{{"ID", "ROLE", "HTTP", "RAFT"}}
	for _, m := range list.Members {
		role := "nonvoter"
		if m.Voter {
			role = "voter"
		}
		rows = append(rows, []string{m.ID, role, cmp.Or(m.HTTP, "-"), m.Raft})
	}
	return printTable(a.out, rows, nil)
}
