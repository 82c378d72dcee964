package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"rift/node"
)

// keyFlags adds the flags of all commands that send requests to the cluster, and returns c.
func (a *app) keyFlags(c *cobra.Command) *cobra.Command {
	c.Flags().StringVar(&a.node, "node", "", "alias of the node to contact (default: try each until one responds)")
	c.Flags().DurationVar(&a.timeout, "timeout", 5*time.Second, "how long to wait for each node's response, up to 1m")
	c.Flags().BoolVar(&a.json, "json", false, "print the node's response as JSON")
	_ = c.RegisterFlagCompletionFunc("node", a.aliases) // fails only if the flag does not exist
	return c
}

// targets returns the nodes to which a command may send its request.
func (a *app) targets(c *cobra.Command) (*config, []replica, error) {
	if a.timeout < time.Millisecond || a.timeout > maxRequestTimeout {
		return nil, nil, usagef("invalid --timeout %s: must be 1ms to %s", a.timeout, maxRequestTimeout)
	}
	config, err := a.load()
	if err != nil {
		return nil, nil, err
	}
	var names []string
	if c.Flags().Changed("node") {
		names = []string{a.node}
	}
	nodes, err := config.choose(names)
	return config, nodes, err
}

// ask sends a request to the cluster, and decodes the response into out.
func (a *app) ask(c *cobra.Command, r request, out any) error {
	config, nodes, err := a.targets(c)
	if err != nil {
		return err
	}
	answer, err := config.client(a.timeout).ask(c.Context(), nodes, r)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(answer, out); err != nil {
		err = fmt.Errorf("read the response %q: %w", clip(string(answer)), err)
		if r.changes {
			return unknown(err)
		}
		return err
	}
	return nil
}

// print prints an answer as JSON if --json is set, and otherwise the formatted text.
func (a *app) print(answer any, format string, args ...any) error {
	if a.json {
		return printJSON(a.out, answer)
	}
	_, err := fmt.Fprintf(a.out, format, args...)
	return err
}

func (a *app) getCommand() *cobra.Command {
	var stale bool
	c := &cobra.Command{
		Use:   "get KEY",
		Short: "Print the value of a key",
		Long: `Get prints the value of a key, followed by a newline. The read is linearizable: the value is at least as new as any
that was read or written before. With --stale, it is the node's local value, which may be out of date.
It is an error if the key does not exist.`,
		Example: `  clusterctl get greeting
  clusterctl get greeting --node node3 --stale
  clusterctl get greeting --json | jq .revision`,
		Args: exactly("KEY"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			query := url.Values{}
			if stale {
				query.Set("consistency", "stale")
			}
			var answer struct {
				node.Item
				ClusterRevision uint64 `json:"cluster_revision"`
			}
			err := a.ask(c, request{method: http.MethodGet, path: keyPath(args[0]), query: query}, &answer)
			if err != nil {
				return err
			}
			return a.print(answer, "%s\n", answer.Value)
		},
	}
	c.Flags().BoolVar(&stale, "stale", false, "read the node's local data, without contacting the leader")
	return a.keyFlags(c)
}

// changeResponse is the response to a put or a delete.
type changeResponse struct {
	Key             string `json:"key"`
	KeyEncoding     string `json:"key_encoding,omitempty"`
	Revision        uint64 `json:"revision"` // 0 after a delete
	Existed         bool   `json:"existed"`
	ClusterRevision uint64 `json:"cluster_revision"`
}

const changeHelp = `

The change is retried on the next node only if it definitely failed. Exit code 1 means that it did not happen;
exit code 2 means that it may have.`

func (a *app) putCommand() *cobra.Command {
	var lease, ttl string
	c := &cobra.Command{
		Use:   "put KEY VALUE",
		Short: "Set a key to a value",
		Long:  "Put sets a key to a value, and prints the new revision of the store." + changeHelp,
		Example: `  clusterctl put greeting "good morning"
  clusterctl put session/7 ann --ttl 10m
  clusterctl put -- -weird- --value--`,
		Args: exactly("KEY", "VALUE"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			query := url.Values{}
			for name, given := range map[string]string{"lease": lease, "ttl": ttl} {
				if given != "" {
					query.Set(name, given)
				}
			}
			return a.change(c, request{method: http.MethodPut, path: keyPath(args[0]), query: query, body: args[1]})
		},
	}
	c.Flags().StringVar(&lease, "lease", "", "delete the key when this lease expires or is revoked")
	c.Flags().StringVar(&ttl, "ttl", "", "delete the key after this time, such as 10s")
	return a.keyFlags(c)
}

func (a *app) deleteCommand() *cobra.Command {
	var prefix bool
	c := &cobra.Command{
		Use:     "delete KEY",
		Short:   "Delete a key, or all keys with a prefix",
		Long:    "Delete removes a key, and prints the store's revision. It is not an error if the key does not exist." + changeHelp,
		Example: "  clusterctl delete greeting\n  clusterctl delete session/ --prefix",
		Args:    exactly("KEY"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			if prefix {
				return a.deletePrefix(c, args[0])
			}
			return a.change(c, request{method: http.MethodDelete, path: keyPath(args[0])})
		},
	}
	c.Flags().BoolVar(&prefix, "prefix", false, "atomically delete all keys that start with KEY")
	return a.keyFlags(c)
}

// deletePrefix deletes the keys with a prefix, and prints how many there were.
func (a *app) deletePrefix(c *cobra.Command, prefix string) error {
	var answer struct {
		Count    int    `json:"count"`
		Revision uint64 `json:"revision"`
	}
	r := request{method: http.MethodDelete, path: "/v1/kv", query: url.Values{"prefix": {prefix}}, changes: true}
	if err := a.ask(c, r, &answer); err != nil {
		return fmt.Errorf("delete: %w", err)
	}
	return a.print(answer, "deleted %d; revision %d\n", answer.Count, answer.Revision)
}

// change sends a put or a delete, and prints the response.
func (a *app) change(c *cobra.Command, r request) error {
	r.changes = true
	var answer changeResponse
	if err := a.ask(c, r, &answer); err != nil {
		return fmt.Errorf("%s: %w", c.Name(), err)
	}
	if r.method == http.MethodDelete && !answer.Existed {
		return a.print(answer, "there was no such key; revision %d\n", answer.ClusterRevision)
	}
	return a.print(answer, "revision %d\n", answer.ClusterRevision)
}
