package nodecmd

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/docker/go-units"

	"rift/internal/base/cli/nearest"
	"rift/node"
)

// An option is one flag: its definition and its help.
type option struct {
	name string // followed by the name of its argument, if it has one: "id ID"
	// value is a pointer to the variable, which holds the default; or a func(string) error.
	value any
	help  string // without the default, unless the variable's zero value has a special meaning
}

// A flagGroup is a section of the help.
type flagGroup struct {
	title   string
	options []option
}

// A flagTable has the flags of a command. It both defines them and prints their help.
type flagTable []flagGroup

// define adds the flags to f.
func (t flagTable) define(f *flag.FlagSet) {
	for _, group := range t {
		for _, o := range group.options {
			name, _, _ := strings.Cut(o.name, " ")
			switch v := o.value.(type) {
			case *string:
				f.StringVar(v, name, *v, o.help)
			case *bool:
				f.BoolVar(v, name, *v, o.help)
			case *int:
				f.IntVar(v, name, *v, o.help)
			case *uint64:
				f.Uint64Var(v, name, *v, o.help)
			case *time.Duration:
				f.DurationVar(v, name, *v, o.help)
			case *slog.Level:
				f.TextVar(v, name, *v, o.help)
			case func(string) error:
				f.Func(name, o.help, v)
			default:
				f.Var(v.(flag.Value), name, o.help)
			}
		}
	}
}

// parse defines the flags in f, and parses args.
func (t flagTable) parse(f *flag.FlagSet, args []string) error {
	t.define(f)
	if err := f.Parse(args); err != nil {
		return withNearestFlag(err, f)
	}
	return nil
}

// The layout of the help.
const (
	helpIndent = 26
	helpWidth  = 100
)

// usage returns the help of the flags, with the values of their variables as the defaults.
func (t flagTable) usage() string {
	f := flag.NewFlagSet("", flag.ContinueOnError)
	t.define(f)
	var b strings.Builder
	for _, group := range t {
		fmt.Fprintf(&b, "\n%s:\n", group.title)
		for _, o := range group.options {
			name, _, _ := strings.Cut(o.name, " ")
			help, value := o.help, f.Lookup(name).DefValue
			if _, isLevel := o.value.(*slog.Level); isLevel {
				value = strings.ToLower(value)
			}
			if !slices.Contains([]string{"", "false", "0", "0s", "0B"}, value) {
				help += " (default " + value + ")"
			}
			writeRow(&b, "-"+o.name, help)
		}
	}
	return b.String()
}

// writeRow writes a name and its help in two columns, wrapping the help.
func writeRow(b *strings.Builder, name, help string) {
	line := "  " + name + " "
	for i, word := range strings.Fields(help) {
		if i == 0 && len(line) >= helpIndent || len(line)+1+len(word) > helpWidth {
			b.WriteString(strings.TrimRight(line, " ") + "\n")
			line = ""
		}
		line = fmt.Sprintf("%-*s %s", helpIndent-1, line, word)
	}
	b.WriteString(line + "\n")
}

// withNearestFlag adds the nearest flag to an error about an unknown one.
func withNearestFlag(err error, f *flag.FlagSet) error {
	given, unknown := strings.CutPrefix(err.Error(), "flag provided but not defined: -")
	if !unknown {
		return err
	}
	var names []string
	f.VisitAll(func(f *flag.Flag) { names = append(names, f.Name) })
	if name := nearest.Name(given, names); name != "" {
		return fmt.Errorf("%w; did you mean -%s?", err, name)
	}
	return fmt.Errorf("%w; see -help", err)
}

// A size is a flag for a number of bytes, such as 1000000 or 2GiB.
type size uint64

func (s *size) String() string { return units.BytesSize(float64(*s)) }

func (s *size) Set(text string) error {
	n, err := units.RAMInBytes(text)
	if err != nil || n < 0 {
		return errors.New("must be a size, such as 1000000 or 2GiB")
	}
	*s = size(n)
	return nil
}

// secretFile returns a flag that names a file with one non-empty line, and stores that line.
func secretFile(to *string) func(string) error {
	return func(path string) error {
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if *to = strings.TrimSpace(string(b)); *to == "" || strings.ContainsAny(*to, "\r\n") {
			return errors.New("the file must contain exactly one line")
		}
		return nil
	}
}

// list returns a flag that appends its comma-separated values.
func list(to *[]string) func(string) error {
	return func(s string) error {
		for _, part := range strings.Split(s, ",") {
			*to = append(*to, strings.TrimSpace(part))
		}
		return nil
	}
}

// securityOptions returns the security flags that a node and a gateway share.
func securityOptions(joinToken *string, t *node.TLS) []option {
	return []option{
		{"join-token-file FILE", secretFile(joinToken), "file with the shared secret that a node needs to found or join a cluster (default $" + node.JoinTokenVariable + ")"},
		{"cert-file FILE", &t.Cert, "PEM certificate; with it, all client and peer connections must use TLS"},
		{"key-file FILE", &t.Key, "private key of -cert-file"},
		{"client-ca-file FILE", &t.ClientCA, "require client certificates signed by one of these CAs"},
		{"peer-ca-file FILE", &t.PeerCA, "CAs that sign the nodes' certificates; required with -cert-file"},
		{"peer-cert-file FILE", &t.PeerCert, "certificate for connections with nodes (default: -cert-file)"},
		{"peer-key-file FILE", &t.PeerKey, "private key of -peer-cert-file"},
	}
}

// allowHostOption returns the flag for the host names of a node or a gateway.
func allowHostOption(names *[]string) option {
	return option{"allow-host NAME,...", list(names), "further host names by which HTTP clients may connect, such as that of a load balancer"}
}

// logFlags configure logging.
type logFlags struct {
	format string
	level  slog.Level
}

func defaultLogFlags() logFlags { return logFlags{"text", slog.LevelInfo} }

func (l *logFlags) options() []option {
	return []option{
		{"log-format FORMAT", &l.format, "text or json"},
		{"log-level LEVEL", &l.level, "debug, info, warn or error"},
	}
}

func (l *logFlags) validate() error {
	if l.format != "text" && l.format != "json" {
		return fmt.Errorf("invalid -log-format %q: must be text or json", l.format)
	}
	return nil
}

func (l *logFlags) logger(w io.Writer) *slog.Logger {
	options := &slog.HandlerOptions{Level: l.level}
	if l.format == "json" {
		return slog.New(slog.NewJSONHandler(w, options))
	}
	return slog.New(slog.NewTextHandler(w, options))
}
