package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"rift/node/certs"
	nodeclient "rift/node/client"
	"rift/node/rpc"
)

// codeCompacted is the error code for a revision that was compacted.
const codeCompacted = "revision_compacted"

func (a *app) watchCommand() *cobra.Command {
	var revision uint64
	var key string
	c := &cobra.Command{
		Use:   "watch [PREFIX]",
		Short: "Print changes to keys as they happen",
		Long: `Watch prints changes to the keys with a prefix, or to all keys, in order. Each line has the revision, "put" or "delete",
the key and the value. With --revision, it starts at that revision, unless that has been compacted. If a node fails,
the watch resumes on another without missing a change. It runs until it is interrupted.`,
		Example: `  clusterctl watch service/
  clusterctl watch --key leader --json
  clusterctl watch --revision 17`,
		Args: atMostOne, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			request := &rpc.WatchRequest{Key: key, StartRevision: revision}
			switch {
			case c.Flags().Changed("key") && len(args) > 0:
				return usagef("--key cannot be combined with a prefix")
			case !c.Flags().Changed("key"):
				keys := nodeclient.Prefix(strings.Join(args, ""))
				request.Key, request.RangeEnd = keys.Key, keys.RangeEnd
			}
			return a.watch(c.Context(), request)
		},
	}
	c.Flags().StringVar(&key, "key", "", "watch only this key, instead of a prefix")
	c.Flags().Uint64Var(&revision, "revision", 0, "start at this revision; 0 means the next change")
	c.Flags().BoolVar(&a.json, "json", false, "print a JSON object for each change")
	return c
}

func (a *app) watch(ctx context.Context, request *rpc.WatchRequest) error {
	config, err := a.load()
	if err != nil {
		return err
	}
	k, err := config.nodeClient()
	if err != nil {
		return err
	}
	defer k.Close()
	err = k.Watch(ctx, request, nil, a.printEvent)
	failed := new(nodeclient.Error)
	switch {
	case ctx.Err() != nil:
		return nil // an interrupt is the normal end of a watch
	case errors.As(err, &failed) && failed.Code == codeCompacted:
		return fmt.Errorf("watch: %w; list the keys, then watch from the list's revision plus one", err)
	}
	return err
}

// nodeClient returns a gRPC client, which can watch keys.
func (c *config) nodeClient() (*nodeclient.Client, error) {
	o := nodeclient.Options{Token: c.token()}
	for _, r := range c.replicas {
		o.Endpoints = append(o.Endpoints, r.http)
	}
	if c.caFile != "" {
		o.TLS = &certs.Files{CA: c.caFile, Cert: c.clientCertFile, Key: c.clientKeyFile}
	}
	return nodeclient.New(o)
}

// A change is one line that watch prints with --json.
type change struct {
	Revision    uint64 `json:"revision"`
	Type        string `json:"type"` // put or delete
	Key         string `json:"key"`
	Value       string `json:"value"`
	Encoding    string `json:"encoding,omitempty"`     // "base64" if the value is not valid UTF-8
	KeyEncoding string `json:"key_encoding,omitempty"` // likewise for the key
}

// printEvent prints a change.
func (a *app) printEvent(e *rpc.Event) error {
	c := change{Revision: e.Kv.ModRevision, Type: "put", Key: e.Kv.Key, Value: string(e.Kv.Value)}
	if e.Deleted {
		c.Type = "delete"
	}
	if !utf8.Valid(e.Kv.Value) {
		c.Value, c.Encoding = base64.StdEncoding.EncodeToString(e.Kv.Value), "base64"
	}
	if len(e.Kv.RawKey) > 0 {
		c.Key, c.KeyEncoding = base64.StdEncoding.EncodeToString(e.Kv.RawKey), "base64"
	}
	if a.json {
		return printLine(a.out, c)
	}
	_, err := fmt.Fprintln(a.out, strings.TrimSpace(strings.Join([]string{strconv.FormatUint(c.Revision, 10), c.Type, c.Key, c.Value}, " ")))
	return err
}
