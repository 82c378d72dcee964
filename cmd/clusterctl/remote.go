package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"text/tabwriter"
	"text/template"

	"github.com/spf13/cobra"

	"rift/internal/base/lists"
)

// A remote describes a command that sends one request to the cluster.
type remote struct {
	use, short, long, example string
	arguments                 []string // names of the arguments; all are required
	request                   func(args []string) (request, error)
	text                      string // template for the JSON response, with tabs between columns
}

// remote returns the command. All requests except GET are changes.
func (a *app) remote(r remote) *cobra.Command {
	return a.keyFlags(&cobra.Command{
		Use: r.use, Short: r.short, Long: r.long, Example: r.example,
		Args: exactly(r.arguments...), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			request, err := r.request(args)
			if err != nil {
				return err
			}
			request.changes = request.method != http.MethodGet
			var answer json.RawMessage
			if err := a.ask(c, request, &answer); err != nil {
				return fmt.Errorf("%s: %w", strings.TrimPrefix(c.CommandPath(), c.Root().Name()+" "), err)
			}
			if a.json {
				return printJSON(a.out, answer)
			}
			return a.printResponse(r.text, answer)
		},
	})
}

// route returns the request function of a command whose arguments replace each %s in the path.
func route(method, pattern string) func([]string) (request, error) {
	return func(args []string) (request, error) {
		escaped := lists.Map(args, func(arg string) any { return url.PathEscape(arg) })
		return request{method: method, path: fmt.Sprintf(pattern, escaped...)}, nil
	}
}

var templateFuncs = template.FuncMap{
	"join": func(list []any) string {
		return lists.Join(list, ", ", func(v any) string { return fmt.Sprint(v) })
	},
}

// printResponse prints a response with a template.
func (a *app) printResponse(text string, answer []byte) error {
	t, err := template.New("answer").Funcs(templateFuncs).Parse(text)
	if err != nil {
		return err
	}
	var content any
	d := json.NewDecoder(bytes.NewReader(answer))
	d.UseNumber() // otherwise large revisions would be printed like 1e+06
	if err := d.Decode(&content); err != nil {
		return fmt.Errorf("read the response: %w", err)
	}
	table := tabwriter.NewWriter(a.out, 0, 0, 2, ' ', 0)
	if err := t.Execute(table, content); err != nil {
		return fmt.Errorf("read the response %q: %w", clip(string(answer)), err)
	}
	return table.Flush()
}

// group makes c a command that only has subcommands.
func group(c *cobra.Command, subcommands ...*cobra.Command) *cobra.Command {
	c.RunE = func(c *cobra.Command, _ []string) error { return c.Help() }
	c.AddCommand(subcommands...)
	c.Args = subcommand
	return c
}
