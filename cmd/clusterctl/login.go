package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"rift/internal/base/atomicfile"
)

// loginPath is the path for getting a token.
const loginPath = "/v1/auth/token"

// tokenFile returns the path of the file that login stores the token in.
func (c *config) tokenFile() string { return filepath.Join(cmp.Or(c.deployment, c).dataDir, "token") }

// token returns the token from login, or "". If the file cannot be read, that is not an error here:
// the nodes will ask for a token.
func (c *config) token() string {
	b, _ := os.ReadFile(c.tokenFile())
	return strings.TrimSpace(string(b))
}

func (a *app) loginCommand() *cobra.Command {
	var lifetime string
	c := &cobra.Command{
		Use:   "login USER",
		Short: "Log in as a user",
		Long: `Login gets a token and stores it in data_dir/token, which only you can read. Later commands for this cluster use the
token until it expires or "clusterctl logout" removes it.` + passwordHelp,
		Example: `  clusterctl login root
  clusterctl login ann --lifetime 15m < password.txt`,
		Args: exactly("USER"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: a.withConfig(func(c *cobra.Command, config *config, args []string) error {
			password, err := a.password("Password for " + args[0])
			if err != nil {
				return err
			}
			body, err := json.Marshal(map[string]string{"user": args[0], "password": password, "lifetime": lifetime})
			if err != nil {
				return err
			}
			var answer struct {
				Token   string `json:"token"`
				Expires string `json:"expires_in"`
			}
			if err := a.ask(c, request{method: http.MethodPost, path: loginPath, body: string(body)}, &answer); err != nil {
				return err
			}
			// Replace the file with one that only this user can read.
			if err := atomicfile.WriteFile(config.tokenFile(), []byte(answer.Token+"\n"), 0o600); err != nil {
				return fmt.Errorf("store the token: %w", err)
			}
			_, err = fmt.Fprintf(a.out, "logged in as %s for %s\n", args[0], answer.Expires)
			return err
		}),
	}
	c.Flags().StringVar(&lifetime, "lifetime", "1h", "how long the token is valid, from 1s to 720h")
	return a.keyFlags(c)
}

// password asks for a password, without showing it. If standard input is not a terminal, it
// reads the first line.
func (a *app) password(prompt string) (string, error) {
	if f, ok := a.in.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		// After a signal, the process exits during the read, which must not leave the echo off.
		if state, err := term.GetState(int(f.Fd())); err == nil {
			defer a.onSignal(func() { _ = term.Restore(int(f.Fd()), state) })()
		}
		fmt.Fprint(a.err, prompt, ": ")
		b, err := term.ReadPassword(int(f.Fd()))
		fmt.Fprintln(a.err)
		return string(b), err
	}
	line, err := bufio.NewReader(a.in).ReadString('\n')
	if line = strings.TrimRight(line, "\r\n"); line == "" {
		if err == nil || errors.Is(err, io.EOF) {
			return "", usagef("missing password: the first line of standard input is empty")
		}
		return "", fmt.Errorf("read the password: %w", err)
	}
	return line, nil
}

func (a *app) logoutCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "logout",
		Short: "Remove the stored token",
		Long: `Logout removes data_dir/token. The token itself stays valid until it expires; to invalidate all of a user's tokens,
run "clusterctl user sign-out USER".`,
		Example: "  clusterctl logout",
		Args:    exactly(),
		RunE: a.withConfig(func(_ *cobra.Command, config *config, _ []string) error {
			if err := os.Remove(config.tokenFile()); errors.Is(err, os.ErrNotExist) {
				_, err = fmt.Fprintln(a.out, "not logged in")
				return err
			} else if err != nil {
				return fmt.Errorf("remove the token: %w", err)
			}
			_, err := fmt.Fprintln(a.out, "logged out")
			return err
		}),
	}
}
