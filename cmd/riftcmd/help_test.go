package riftcmd

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/cmd/internal/command"
	"rift/cmd/internal/command/root"
	"rift/cmd/internal/e2e"
	"rift/internal/base/cli/terminal"
)

func TestEveryCommandHasHelpWithExamples(t *testing.T) {
	for _, c := range root.New(&command.App{}).Commands() {
		if c.Name() == "help" || c.Name() == "completion" {
			continue
		}
		code, out, _ := rift(t, c.Name(), "--help")
		if code != e2e.ExitValid || !strings.Contains(out, "Examples:") {
			t.Errorf("rift %s --help: exit %d, no examples:\n%s", c.Name(), code, out)
		}
	}
}

func TestTheMainHelpIsShortAndTheFullOneHasEveryCommand(t *testing.T) {
	_, short, _ := rift(t, "help")
	_, all, _ := rift(t, "help", "--all")
	described := regexp.MustCompile(`(?m)^  [a-z]+   +[A-Z]`)
	if n := len(described.FindAllString(short, -1)); n == 0 || n > 7 || strings.Contains(short, "  bugs") {
		t.Errorf("the main help describes %d commands:\n%s", n, short)
	}
	for _, c := range root.New(&command.App{}).Commands() {
		if !c.Hidden && !strings.Contains(all, "\n  "+c.Name()+" ") {
			t.Errorf("rift %s is in no section of\n%s", c.Name(), all)
		}
	}
}

func TestTheHelpOfAMainCommandFitsAScreen(t *testing.T) {
	for name := range strings.FieldsSeq("init soak run sim report shrink replay adopt regress serve list doctor") {
		var short strings.Builder
		root.Run(t.Context(), []string{name, "--help"}, terminal.NewWriter(&short, 80), io.Discard)
		if lines := strings.Count(short.String(), "\n"); lines > 24 || lines < 10 {
			t.Errorf("%d lines:\n%s", lines, &short)
		}
		_, all, _ := rift(t, name, "--help", "--all")
		c, _, _ := root.New(&command.App{}).Find([]string{name})
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && !strings.Contains(all, " --"+f.Name+" ") {
				t.Errorf("the whole help of %s lacks --%s", name, f.Name)
			}
		})
	}
}

// eachCommand visits c and all visible commands below it.
func eachCommand(c *cobra.Command, visit func(*cobra.Command)) {
	visit(c)
	for _, sub := range c.Commands() {
		if !sub.Hidden {
			eachCommand(sub, visit)
		}
	}
}

func TestExamplesUseExistingFlags(t *testing.T) {
	invocation, quoted := regexp.MustCompile(`\brift ([^|>\n]+)`), regexp.MustCompile(`'[^']*'`)
	eachCommand(root.New(&command.App{}), func(c *cobra.Command) {
		for _, example := range invocation.FindAllStringSubmatch(c.Example, -1) {
			found, rest, err := root.New(&command.App{}).Find(strings.Fields(quoted.ReplaceAllString(example[1], "x")))
			if err == nil {
				err = found.ParseFlags(rest)
			}
			if err != nil || !found.HasParent() {
				t.Errorf("%s: %v", example[0], err)
			}
		}
	})
}

// TestExamplesSurviveANarrowTerminal joins wrapped examples as a shell would.
func TestExamplesSurviveANarrowTerminal(t *testing.T) {
	const columns = 40
	continuation, emptyDefault := regexp.MustCompile(` \\\n +`), regexp.MustCompile(`\(default\s*(\[\])?\)`)
	eachCommand(root.New(&command.App{}), func(c *cobra.Command) {
		var out strings.Builder
		args := append([]string{"help", "--all"}, strings.Fields(c.CommandPath())[1:]...)
		root.Run(t.Context(), args, terminal.NewWriter(&out, columns), io.Discard)
		if help := continuation.ReplaceAllString(out.String(), " "); !strings.Contains(help, "\n"+c.Example+"\n") || emptyDefault.MatchString(help) {
			t.Errorf("%s has broken examples or an empty default:\n%s", c.CommandPath(), &out)
		}
	})
}

func TestHelpShowsOneDefaultForEachFlag(t *testing.T) {
	eachCommand(root.New(&command.App{}), func(c *cobra.Command) {
		_, help, _ := rift(t, append([]string{"help", "--all"}, strings.Fields(c.CommandPath())[1:]...)...)
		for line := range strings.Lines(help) {
			if strings.Count(line, "(default") > 1 || strings.Contains(line, "--nodes") && strings.Contains(line, "1 to 9 (default 5)") {
				t.Errorf("%s: %s", c.CommandPath(), line)
			}
		}
	})
}
