package resultcmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"rift/checker"
	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
	"rift/reports/store"
	"rift/reports/web"
)

// serveFlags are the flags of rift serve.
type serveFlags struct {
	listen, store string
}

// ServeName is the name of the serve command.
const ServeName = "serve"

// tokenVariable holds the access token. It is not a flag, because other users of the machine can
// read command lines.
const tokenVariable = "RIFT_TOKEN"

// minToken is the min length of an access token.
const minToken = 16

func (a app) serveCommand() *cobra.Command {
	var o serveFlags
	c := &cobra.Command{
		Use:   ServeName,
		Short: "Browse past and running tests in a web browser",
		Long: `Serves a web UI for a results directory: recent failures and whether they are
new, each run's report, a live view of the current run, a comparison of two
runs, and nightly trends. Press Ctrl-C to stop it.

By default it listens on loopback only. On any other address it requires a
token, which is part of the printed URL. The token is generated at each start,
unless ` + tokenVariable + ` is set. Traffic is not encrypted, so use a TLS proxy or a
tunnel on untrusted networks.`,
		Example: `  rift serve
  rift serve --store /srv/rift/store --listen 127.0.0.1:8080
  ` + tokenVariable + `=$(cat token) rift serve --listen 0.0.0.0:7070`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usage.Errorf("unexpected argument %q: to serve a results directory, use --store %s", args[0], shell.Quote(args[0]))
			}
			return nil
		},
		RunE: func(c *cobra.Command, _ []string) error { return a.serve(c.Context(), o) },
	}
	c.Flags().StringVar(&o.listen, "listen", "127.0.0.1:7070", "address and port to listen on; port 0 picks a free port")
	command.StoreFlag(c, &o.store)
	return c
}

func (a app) serve(ctx context.Context, o serveFlags) error {
	if err := a.checkServed(o.store); err != nil {
		return err
	}
	host, _, err := net.SplitHostPort(o.listen)
	if err != nil {
		return usage.Errorf("invalid --listen %q: must be an address and a port, such as 127.0.0.1:7070", o.listen)
	}
	token, err := ServeToken(host)
	if err != nil {
		return err
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", o.listen)
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%s is already in use, perhaps by another `rift serve`; use --listen %s to pick a free port",
			o.listen, net.JoinHostPort(host, "0"))
	}
	if err != nil {
		return fmt.Errorf("--listen: %w", err)
	}
	pages := &web.Server{Store: store.Open(o.store), Token: token, Early: earlyChecker, Log: a.Logger()}
	server := &http.Server{Handler: pages.Handler(ctx), ReadHeaderTimeout: 10 * time.Second}
	fmt.Fprintf(a.Out, "serving %s at %s\n", o.store, serveAddress(listener.Addr(), host, token))
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(listener) }()
	select {
	case err := <-ended:
		return fmt.Errorf("serve: %w", err)
	case <-ctx.Done():
	}
	defer interrupt.Allow(ctx, interrupt.SaveTime)() // for the requests in progress
	down, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	err = server.Shutdown(down)
	if errors.Is(err, context.DeadlineExceeded) {
		err = server.Close() // a client is reading very slowly
	}
	pages.Wait()
	<-ended
	return err
}

// checkServed returns an error unless store can be a results directory. If it does not exist yet,
// that is only a warning, in case the name is misspelled.
func (a app) checkServed(store string) error {
	info, err := os.Stat(store)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		whole, err := filepath.Abs(store)
		if err != nil {
			return err
		}
		fmt.Fprintf(a.Err, "rift: %s does not exist yet, so there are no runs to show; use --store to serve another directory\n", whole)
	case err != nil:
		return usage.Errorf("--store: %w", err)
	case !info.IsDir():
		return usage.Errorf("invalid --store %s: must be a directory, not a file", store)
	case command.Has(store, history.TestFile) || command.Has(store, history.HistoryFile):
		return usage.Errorf("invalid --store %s: must be a results directory, not a single run", store)
	}
	return nil
}

// ServeToken returns the access token that a server on host requires. On a loopback address there
// is none, unless RIFT_TOKEN is set.
func ServeToken(host string) (string, error) {
	token := os.Getenv(tokenVariable)
	ip := net.ParseIP(host)
	switch {
	case token != "" && len(token) < minToken:
		return "", usage.Errorf("invalid %s: must have at least %d characters, but has %d", tokenVariable, minToken, len(token))
	case token == "" && host != "localhost" && (ip == nil || !ip.IsLoopback()):
		return rand.Text(), nil
	}
	return token, nil
}

// serveAddress returns the URL to open in a browser.
func serveAddress(at net.Addr, host, token string) string {
	_, port, _ := net.SplitHostPort(at.String())
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		host = "localhost"
		if name, err := os.Hostname(); err == nil {
			host = name
		}
	}
	u := url.URL{Scheme: "http", Host: net.JoinHostPort(host, port), Path: "/"}
	if token != "" {
		u.RawQuery = url.Values{"token": {token}}.Encode()
	}
	return u.String()
}

// earlyChecker returns the checker for a run that is still in progress, or nil if the workload has
// none.
func earlyChecker(t history.Test) func(context.Context, history.History) checker.Result {
	w, err := runspec.FindWorkload(t.Workload)
	if err != nil {
		return nil
	}
	return judge.EarlyFor(w, t)
}
