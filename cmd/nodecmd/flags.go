package nodecmd

import (
	"flag"
	"fmt"
	"io"
	"log/slog"

	"rift/node"
)

// The flags that a node and a gateway share.

func addTLSFlags(f *flag.FlagSet, t *node.TLS) {
	for name, to := range map[string]*string{
		"cert-file": &t.Cert, "key-file": &t.Key, "client-ca-file": &t.ClientCA,
		"peer-cert-file": &t.PeerCert, "peer-key-file": &t.PeerKey, "peer-ca-file": &t.PeerCA,
	} {
		f.StringVar(to, name, "", "")
	}
}

// logFlags say what is logged, and how.
type logFlags struct {
	format string
	level  slog.Level
}

func (l *logFlags) addFlags(f *flag.FlagSet) {
	f.StringVar(&l.format, "log-format", "text", "")
	f.TextVar(&l.level, "log-level", slog.LevelInfo, "")
}

func (l *logFlags) validate() error {
	if l.format != "text" && l.format != "json" {
		return fmt.Errorf("log-format: %q is neither text nor json", l.format)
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
