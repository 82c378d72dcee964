package main

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"
)

func (a *app) listCommand() *cobra.Command {
	var from, to string
	var limit, revision uint64
	var keysOnly, stale bool
	var c *cobra.Command
	query := func(prefix string) url.Values {
		q := url.Values{"limit": {strconv.FormatUint(limit, 10)}, "revision": {strconv.FormatUint(revision, 10)}, "keys-only": {strconv.FormatBool(keysOnly)}}
		if c.Flags().Changed("from") || c.Flags().Changed("to") {
			q["from"], q["to"] = []string{from}, []string{to}
		} else {
			q.Set("prefix", prefix)
		}
		if stale {
			q.Set("consistency", "stale")
		}
		return q
	}
	c = a.remote(remote{
		use: "list [PREFIX]", short: "List the keys with a prefix or in a range, with their values",
		long: `List shows the keys with a prefix, or all keys, with their values and the revisions at which they last changed. It is a
single consistent read. With --revision, it reads an earlier revision, unless that has been compacted.`,
		example: `  clusterctl list service/
  clusterctl list --from a --to b --limit 10
  clusterctl list service/ --revision 17 --json`,
		text: "KEY\tREVISION\tVALUE\n{{range .items}}{{.key}}\t{{.revision}}\t{{.value}}\n{{end}}{{if .more}}(there are more)\n{{end}}",
		request: func(args []string) (request, error) {
			prefix := ""
			if len(args) > 0 {
				prefix = args[0]
			}
			return request{method: http.MethodGet, path: "/v1/kv", query: query(prefix)}, nil
		},
	})
	c.Aliases = []string{"range"}
	c.Args = atMostOne
	c.Flags().StringVar(&from, "from", "", "start of a range to list instead of a prefix (inclusive)")
	c.Flags().StringVar(&to, "to", "", "end of the range (exclusive); empty means no limit")
	c.Flags().Uint64Var(&limit, "limit", 0, "maximum number of keys; 0 means no limit")
	c.Flags().Uint64Var(&revision, "revision", 0, "list the keys at this revision; 0 means the current one")
	c.Flags().BoolVar(&keysOnly, "keys-only", false, "list only the keys")
	c.Flags().BoolVar(&stale, "stale", false, "read the node's local data, without contacting the leader")
	return c
}

// atMostOne returns an error if there is more than one argument.
func atMostOne(_ *cobra.Command, args []string) error {
	if len(args) > 1 {
		return usagef("unexpected argument %q", args[1])
	}
	return nil
}

func (a *app) txnCommand() *cobra.Command {
	return a.remote(remote{
		use: "txn TRANSACTION", short: "Run a transaction",
		long: `Txn runs a transaction given as JSON; "-" reads it from standard input. If all comparisons are true, it performs the
operations in "then", and otherwise those in "else". See docs/node/http.md for the format.` + changeHelp,
		example: `  clusterctl txn '{"compare":[{"key":"a","value":"x"}],"then":[{"op":"put","key":"a","value":"y"}]}'
  clusterctl txn - < transaction.json`,
		arguments: []string{"TRANSACTION"},
		text: `{{if .succeeded}}all comparisons are true{{else}}a comparison is false{{end}}; revision {{.revision}}
{{range .results}}{{.key}}	{{.revision}}	{{.value}}
{{end}}`,
		request: func(args []string) (request, error) {
			body := args[0]
			if body == "-" {
				b, err := io.ReadAll(a.in)
				if err != nil {
					return request{}, fmt.Errorf("read the transaction: %w", err)
				}
				body = string(b)
			}
			return request{method: http.MethodPost, path: "/v1/txn", body: body}, nil
		},
	})
}

func (a *app) compactCommand() *cobra.Command {
	return a.remote(remote{
		use: "compact REVISION", short: "Remove old values of keys",
		long: "Compact frees memory by removing all values that were overwritten before a revision.\n" +
			"The values at that revision stay readable." + needsRoot,
		example: "  clusterctl compact 1000", arguments: []string{"REVISION"},
		text: "the oldest readable revision is {{.compacted_revision}}; the current one is {{.revision}}\n",
		request: func(args []string) (request, error) {
			if n, err := strconv.ParseUint(args[0], 10, 64); err != nil || n == 0 {
				return request{}, usagef("invalid REVISION %q: must be a positive integer", args[0])
			}
			return request{method: http.MethodPost, path: "/v1/compact", query: url.Values{"revision": args}}, nil
		},
	})
}

func (a *app) leaseCommand() *cobra.Command {
	id := []string{"LEASE"}
	return group(&cobra.Command{
		Use: "lease", Short: "Grant, renew, show and revoke leases",
		Long: `A lease's keys are deleted when it is revoked, or when it expires because it was not renewed within its time to live.
"clusterctl put --lease" attaches a key to a lease.`,
		Example: `  clusterctl lease grant 1m
  clusterctl put worker/7 busy --lease 5f0c61e2a9b34d78
  clusterctl lease keep-alive 5f0c61e2a9b34d78`,
	},
		a.remote(remote{
			use: "grant TTL", short: "Grant a lease",
			long:      "Grant creates a lease with a time to live between 1ms and one year, and prints its ID." + changeHelp,
			example:   "  clusterctl lease grant 1m",
			arguments: []string{"TTL"}, text: "{{.lease}}\n",
			request: func(args []string) (request, error) {
				return request{method: http.MethodPost, path: "/v1/leases", query: url.Values{"ttl": args}}, nil
			},
		}),
		a.remote(remote{
			use: "keep-alive LEASE", short: "Renew a lease",
			long:      "Keep-alive renews a lease for its full time to live." + changeHelp,
			example:   "  clusterctl lease keep-alive 5f0c61e2a9b34d78",
			arguments: id,
			text:      "{{.lease}} renewed\n", request: route(http.MethodPost, "/v1/leases/%s/keepalive"),
		}),
		a.remote(remote{
			use: "show LEASE", short: "Show the remaining time and the keys of a lease",
			long:      "Show prints a lower bound on a lease's remaining time, and its keys.",
			example:   "  clusterctl lease show 5f0c61e2a9b34d78",
			arguments: id, text: "{{.lease}} has {{.left}} of {{.ttl}} left\n{{range .keys}}{{.}}\n{{end}}",
			request: route(http.MethodGet, "/v1/leases/%s"),
		}),
		a.remote(remote{
			use: "revoke LEASE", short: "Revoke a lease and delete its keys",
			long:      "Revoke ends a lease immediately and deletes its keys." + changeHelp,
			example:   "  clusterctl lease revoke 5f0c61e2a9b34d78",
			arguments: id, text: "{{.lease}} revoked\n", request: route(http.MethodDelete, "/v1/leases/%s"),
		}))
}

func (a *app) leaderCommand() *cobra.Command {
	c := a.remote(remote{
		use: "leader", short: "Show the leader, or transfer leadership",
		long: "Leader shows the leader according to the first node that responds.", example: "  clusterctl leader\n  clusterctl leader transfer node2",
		request: route(http.MethodGet, "/v1/status"), text: "{{if .leader.id}}{{.leader.id}} is the leader in term {{.term}}{{else}}no leader is known{{end}}\n",
	})
	transfer := a.remote(remote{
		use: "transfer [ALIAS]", short: "Transfer leadership",
		long:    "Transfer hands leadership to the given node, or to the one with the most up-to-date log." + needsRoot,
		example: "  clusterctl leader transfer\n  clusterctl leader transfer node2", text: "{{.leader.id}} is the leader in term {{.term}}\n",
		request: func(args []string) (request, error) {
			return request{method: http.MethodPost, path: "/v1/leader/transfer", query: url.Values{"to": args}}, nil
		},
	})
	transfer.Args, transfer.ValidArgsFunction = atMostOne, a.aliases
	c.AddCommand(transfer)
	c.Args = subcommand
	return c
}
