package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	clientv3 "go.etcd.io/etcd/client/v3"

	"rift/internal/base/httphost"
	"rift/internal/gitsync"
)

// syncOptions has the flags of sync and its subcommands.
type syncOptions struct {
	gitsync.Options
	file, user, passwordFile string
	log                      *slog.Logger // set for a command that keeps running
}

func (a *app) syncCommand() *cobra.Command {
	o := new(syncOptions)
	c := &cobra.Command{
		Use:   "sync",
		Short: "Sync directories of a Git repository with key prefixes in the store",
		Long: `Sync copies changes between a Git repository and a store with etcd's API, in both directions. It reads sync.yaml,
not the cluster's configuration:

  repository: config.git
  endpoints: ["127.0.0.1:8080"]
  areas:
    - {folder: routes, owner: git}
    - {folder: status, owner: core1}`,
		Example: `  clusterctl sync apply --dry-run
  clusterctl sync record core1
  clusterctl sync status`,
	}
	c.PersistentFlags().StringVarP(&o.file, "file", "f", "sync.yaml", "path of the file that maps directories to prefixes")
	c.PersistentFlags().StringVar(&o.user, "user", "", "log in to the store as this user")
	c.PersistentFlags().StringVar(&o.passwordFile, "password-file", "", "path of a file with the user's password")
	return group(c, a.syncApplyCommand(o), a.syncRecordCommand(o), a.syncStatusCommand(o), a.syncConflictsCommand(o))
}

// run returns the function of a command that uses a Syncer. The command's arguments are owners.
func (o *syncOptions) run(use func(context.Context, *gitsync.Syncer) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, owners []string) error {
		if c.Flags().Changed("config") || c.Flags().Changed("cluster") {
			return usagef("sync does not take --config or --cluster; pass its own configuration with --file")
		}
		config, err := gitsync.Load(o.file)
		if err == nil {
			_, err = config.Owned(owners)
		}
		if err != nil {
			return codedError{err, exitUsage}
		}
		store, err := o.connect(c.Context(), config)
		if err != nil {
			return o.unlessStopped(c.Context(), err)
		}
		defer store.Close()
		o.Owners = owners
		s, err := gitsync.Open(c.Context(), config, store, o.Options)
		if err != nil {
			return o.unlessStopped(c.Context(), err)
		}
		defer s.Close()
		return use(c.Context(), s)
	}
}

// unlessStopped drops the error of a command that runs until it is interrupted, once it is.
func (o *syncOptions) unlessStopped(ctx context.Context, err error) error {
	if o.log != nil && ctx.Err() != nil {
		return nil
	}
	return err
}

// connect returns a client of the store. A command that keeps running waits for the store.
func (o *syncOptions) connect(ctx context.Context, config gitsync.Config) (*clientv3.Client, error) {
	password, err := o.password()
	if err != nil {
		return nil, err
	}
	login := gitsync.Login{User: o.user, Password: password}
	connect := func() (*clientv3.Client, error) { return gitsync.Connect(ctx, config, login) }
	if o.log == nil {
		return connect()
	}
	return gitsync.AwaitStore(ctx, o.log, connect)
}

func (o *syncOptions) password() (string, error) {
	if (o.user == "") != (o.passwordFile == "") {
		return "", usagef("--user and --password-file must be used together")
	}
	if o.user == "" {
		return "", nil
	}
	text, err := os.ReadFile(o.passwordFile)
	if err != nil {
		return "", usagef("invalid --password-file: %w", err)
	}
	return strings.TrimRight(string(text), "\r\n"), nil
}

func (a *app) syncApplyCommand(o *syncOptions) *cobra.Command {
	var dryRun bool
	c := &cobra.Command{
		Use:   "apply",
		Short: "Apply the changes in Git to the store",
		Long: `Apply checks all files, and then writes the changes in transactions. After a crash, the next apply resumes.
A commit with the line "Sync-Atomic: true" in its message is applied in one transaction.`,
		Example: "  clusterctl sync apply --dry-run\n  clusterctl sync apply",
		Args:    exactly(), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: o.run(func(ctx context.Context, s *gitsync.Syncer) error {
			apply, verb := s.Apply, "applied"
			if dryRun {
				apply, verb = s.Diff, "would apply"
			}
			r, err := apply(ctx)
			switch {
			case err != nil && dryRun:
				return err
			case err != nil:
				return unfinishedSync(r, err)
			case a.json:
				r.Applied = append([]*gitsync.Change{}, r.Applied...) // [] rather than null
				return printLine(a.out, r)
			}
			a.printChanges(verb, r.Applied, r.Commit)
			return nil
		}),
	}
	c.Flags().BoolVar(&dryRun, "dry-run", false, "show the changes without applying them")
	c.Flags().BoolVar(&o.AcceptRewrite, "accept-rewrite", false, "continue after a force push; keys that differ count as conflicts")
	c.Flags().BoolVar(&o.Split, "split", false, "allow atomic commits to span several transactions")
	c.Flags().BoolVar(&a.json, "json", false, "print all changes as JSON")
	return c
}

// unfinishedSync gives an error the exit code exitUnknown if the round may have changed something.
func unfinishedSync(r gitsync.Result, err error) error {
	if err != nil && (r.Unsure || len(r.Applied)+len(r.Recorded) > 0) {
		return codedError{fmt.Errorf("%w; some changes may have been made, and the next run resumes from there", err), exitUnknown}
	}
	return err
}

func (a *app) syncRecordCommand(o *syncOptions) *cobra.Command {
	var once bool
	c := &cobra.Command{
		Use:   "record OWNER...",
		Short: "Commit the changes in the store to Git",
		Long: `Record watches the areas of the given owners, and pushes their changes within the interval. It also applies changes
from Git to these areas. It runs until it is interrupted. Several recorders may run at once, even for the same owner.
Keys that look secret, such as .env or db.token, stay in the store, and are listed as withheld.`,
		Example: "  clusterctl sync record core1\n  clusterctl sync record core1 --once",
		Args: func(c *cobra.Command, args []string) error {
			return exactly("OWNER")(c, args[:min(1, len(args))])
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		PreRun: func(*cobra.Command, []string) {
			o.Cache = fmt.Sprint("once=", once)
			if !once {
				o.log = slog.New(slog.NewTextHandler(a.err, nil))
			}
		},
		RunE: o.run(func(ctx context.Context, s *gitsync.Syncer) error {
			if !once {
				o.log.Info("recording", "owners", o.Owners)
				s.Run(ctx, o.log)
				return nil
			}
			r, err := s.Record(ctx)
			if len(r.Applied) > 0 {
				a.printChanges("applied", r.Applied, r.Commit)
			}
			a.printWithheld(r.Withheld)
			if len(r.Recorded) > 0 || err == nil {
				a.printChanges("recorded", r.Recorded, r.Commit)
			}
			return unfinishedSync(r, err)
		}),
	}
	c.Flags().BoolVar(&once, "once", false, "record once, and exit")
	return c
}

func (a *app) syncStatusCommand(o *syncOptions) *cobra.Command {
	var listen string
	c := &cobra.Command{
		Use:     "status",
		Short:   "Show how Git and the store differ",
		Long:    "Status compares both sides without changing either. The exit code is 0 only if they are the same.",
		Example: "  clusterctl sync status\n  clusterctl sync status --listen 127.0.0.1:9470",
		Args:    exactly(), ValidArgsFunction: cobra.NoFileCompletions,
		PreRun: func(*cobra.Command, []string) {
			if o.Cache = listen; listen != "" {
				o.log = slog.New(slog.NewTextHandler(a.err, nil))
			}
		},
		RunE: o.run(func(ctx context.Context, s *gitsync.Syncer) error {
			if listen != "" {
				return a.serveSyncMetrics(ctx, listen, s)
			}
			status := s.Status(ctx)
			switch err := a.printSyncStatus(status); {
			case err != nil || status.Same():
				return err
			case status.Error != "":
				return errors.New(status.Error)
			}
			return errors.New("the repository and the store differ")
		}),
	}
	c.Flags().StringVar(&listen, "listen", "", "keep running, and serve the status to Prometheus at this HOST:PORT")
	c.Flags().BoolVar(&a.json, "json", false, "print JSON, with all keys that differ")
	return c
}

func (a *app) serveSyncMetrics(ctx context.Context, address string, s *gitsync.Syncer) error {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return usagef("invalid --listen: %w", err)
	}
	fmt.Fprintf(a.out, "serving http://%s/metrics\n", l.Addr())
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", forKnownHosts(address, s.Metrics(ctx)))
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second, BaseContext: func(net.Listener) context.Context { return ctx }}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(l) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return server.Shutdown(context.WithoutCancel(ctx))
	}
}

// forKnownHosts refuses requests that name another host than the one in address, or an IP address.
func forKnownHosts(address string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !httphost.IsKnown(r.Host, address) {
			http.Error(w, fmt.Sprintf("unknown host %q: use an IP address, or give that name to --listen", r.Host), http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (a *app) syncConflictsCommand(o *syncOptions) *cobra.Command {
	var forget bool
	var show string
	c := &cobra.Command{
		Use:   "conflicts",
		Short: "List the changes that lost a conflict",
		Long: `Conflicts prints the log of changes that lost to the other side, oldest first. A value that looks secret is hidden,
and --clear keeps its entry, unless --show names that entry.`,
		Example: "  clusterctl sync conflicts\n  clusterctl sync conflicts --json --clear >conflicts.json\n  clusterctl sync conflicts --show routes/db.token@7",
		Args:    exactly(), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: o.run(func(ctx context.Context, s *gitsync.Syncer) error {
			log, err := s.Conflicts(ctx)
			if err != nil {
				return err
			}
			if show != "" {
				log = slices.DeleteFunc(log, func(c gitsync.Conflict) bool { return conflictName(c) != show })
				if len(log) == 0 {
					return fmt.Errorf("the conflict log has no entry %q; --show takes KEY@REVISION", show)
				}
			}
			hidden := func(c gitsync.Conflict) bool { return c.Secret && show == "" }
			if err := a.printConflicts(log, hidden); err != nil || !forget {
				return err
			}
			return s.Forget(ctx, slices.DeleteFunc(log, hidden))
		}),
	}
	c.Flags().BoolVar(&forget, "clear", false, "remove the printed entries from the log, except hidden ones")
	c.Flags().StringVar(&show, "show", "", "print only the entry `KEY@REVISION`, even if its value looks secret")
	c.Flags().BoolVar(&a.json, "json", false, "print JSON, with full values")
	return c
}
