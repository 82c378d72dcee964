// Package manual generates a command's man pages and shell completion scripts.
package manual

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"rift/internal/base/build"
)

// Command returns the hidden subcommand that writes the files for the named program.
func Command(program string) *cobra.Command {
	return &cobra.Command{
		Use: "manual DIR", Short: "Write man pages and shell completion scripts", Hidden: true,
		Long:    "Writes the man pages and the bash, zsh and fish completions to their standard locations under DIR.",
		Example: "  " + program + " manual /usr/local/share", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error { return write(c.Root(), args[0]) },
	}
}

// write writes the files for root to their standard locations under dir.
func write(root *cobra.Command, dir string) error {
	name := root.Name()
	pages := filepath.Join(dir, "man", "man1")
	scripts := []struct {
		path  string
		write func(path string) error
	}{
		{"bash-completion/completions/" + name, func(path string) error { return root.GenBashCompletionFileV2(path, true) }},
		{"zsh/site-functions/_" + name, root.GenZshCompletionFile},
		{"fish/vendor_completions.d/" + name + ".fish", func(path string) error { return root.GenFishCompletionFile(path, true) }},
	}
	if err := os.MkdirAll(pages, 0o755); err != nil {
		return fmt.Errorf("write the man pages: %w", err)
	}
	about := build.Read()
	date, err := time.Parse(time.RFC3339, about.Date)
	if err != nil {
		date = time.Unix(0, 0) // keeps the output reproducible
	}
	source := strings.TrimSpace("Rift " + about.Release)
	prepare(root)
	errs := []error{doc.GenManTree(root, &doc.GenManHeader{Section: "1", Date: &date, Source: source, Manual: "Rift"}, pages)}
	for _, s := range scripts {
		path := filepath.Join(dir, filepath.FromSlash(s.path))
		errs = append(errs, os.MkdirAll(filepath.Dir(path), 0o755), s.write(path))
	}
	return errors.Join(errs...)
}

// prepare converts the help texts to Markdown, which the generator expects, and turns off its date
// stamp.
func prepare(c *cobra.Command) {
	c.DisableAutoGenTag = true
	c.Long = markdown(c.Long)
	for _, child := range c.Commands() {
		prepare(child)
	}
}

// markdown converts a help text to Markdown. Indented lines become code blocks.
func markdown(help string) string {
	var text strings.Builder
	columns := false
	for line := range strings.Lines(help) {
		if indented := strings.HasPrefix(line, "  "); indented != columns {
			columns = indented
			text.WriteString("\n")
		}
		if columns {
			text.WriteString("    " + line)
			continue
		}
		text.WriteString(strings.ReplaceAll(line, "<", `\<`))
	}
	return text.String()
}
