package starter

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rift/internal/base/cli/usage"
	"rift/internal/systemfile"
)

// Questions prompts the user to confirm or complete a plan. An empty answer accepts the default.
type Questions struct {
	In  *bufio.Reader
	Out io.Writer
	Dir string // where the files will be written
	// Given reports whether a flag was set, in which case its question is skipped.
	Given func(flag string) bool
}

// errNoAnswer means that the input ended before a question was answered.
var errNoAnswer = errors.New("no answer; nothing was written")

// Ask goes through all questions.
func (q Questions) Ask(p *Plan) error {
	steps := []func(*Plan) error{q.what, q.service, q.arguments, q.client, q.port, q.workflow}
	for _, step := range steps {
		if err := step(p); err != nil {
			return err
		}
	}
	return nil
}

// ask asks one question until the answer is accepted.
func (q Questions) ask(question, proposal string, accept func(answer string) error) error {
	for {
		fmt.Fprintf(q.Out, "%s [%s]: ", question, proposal)
		line, err := q.In.ReadString('\n')
		if err != nil && line == "" {
			fmt.Fprintln(q.Out)
			return errNoAnswer
		}
		if err = accept(cmp.Or(strings.TrimSpace(line), proposal)); err == nil {
			return nil
		}
		fmt.Fprintln(q.Out, "  "+err.Error())
	}
}

func (q Questions) what(p *Plan) error {
	if slices.ContainsFunc(Sources, q.Given) {
		return nil
	}
	return q.ask("What does a node run: a program, a container image, a directory with a Dockerfile, or a Compose file?", p.Value, func(answer string) error {
		if answer == "" {
			return errors.New("an answer is required, such as ./kv, postgres:16, . or docker-compose.yml")
		}
		if answer != p.Value {
			p.Choose(q.Dir, q.kind(answer), answer)
		}
		return nil
	})
}

// kind guesses which of the Sources an answer refers to.
func (q Questions) kind(answer string) string {
	info, err := os.Stat(filepath.Join(q.Dir, answer))
	switch ending := filepath.Ext(answer); {
	case ending == ".yml" || ending == ".yaml":
		return "compose"
	case err == nil && info.IsDir() || strings.HasPrefix(filepath.Base(answer), "Dockerfile"):
		return "dockerfile"
	case err == nil || strings.HasPrefix(answer, ".") || strings.HasPrefix(answer, "/"):
		return "program"
	}
	return "image"
}

func (q Questions) service(p *Plan) error {
	if p.Field != "compose" {
		return nil
	}
	all, err := systemfile.Services(filepath.Join(q.Dir, p.Value))
	if err != nil || len(all) == 0 {
		return err
	}
	if len(all) == 1 || q.Given("service") {
		p.serve(all)
		return nil
	}
	names := serviceNames(all)
	return q.ask("Which service should the clients use? "+strings.Join(names, ", "), cmp.Or(p.Service, names[0]), func(answer string) error {
		if answer != p.Service {
			p.Service = answer
			p.serve(all)
		}
		return usage.OneOf("service", answer, names)
	})
}

func (q Questions) arguments(p *Plan) error {
	question := "What arguments does it take?"
	switch {
	case q.Given("args") || p.Field != "program" && p.Field != "debian":
		return nil
	case p.Field == "debian":
		question = "Which program from the packages should run, and with what arguments?"
	}
	return q.ask(question+" ($NAME, $IP, $DATA, $PEERS and $FIRST are expanded)", strings.Join(p.Run, " "), func(answer string) error {
		if words := strings.Fields(answer); !slices.Equal(words, p.Run) {
			p.Run, p.First = words, nil
		}
		return nil
	})
}

func (q Questions) client(p *Plan) error {
	if q.Given("client") {
		return nil
	}
	for _, c := range clients {
		fmt.Fprintf(q.Out, "  %-9s %s\n", c.name, c.doc)
	}
	return q.ask("How do clients talk to it?", p.Client, func(answer string) error {
		p.Speak(answer)
		return usage.OneOf("client", answer, Clients())
	})
}

func (q Questions) port(p *Plan) error {
	if q.Given("port") || clientNamed(p.Client).port {
		return nil
	}
	return q.ask("On which TCP port does a node serve clients?", strconv.Itoa(max(p.Port, 1)), func(answer string) (err error) {
		if p.Port, err = strconv.Atoi(answer); err != nil || p.Port < 1 || p.Port > 65535 {
			return fmt.Errorf("invalid port %q: must be 1 to 65535", answer)
		}
		return nil
	})
}

func (q Questions) workflow(p *Plan) error {
	if q.Given("workflow") {
		return nil
	}
	proposal := "no"
	if p.Workflow {
		proposal = "yes"
	}
	return q.ask("Create a GitHub Actions workflow that tests each pull request?", proposal, func(answer string) error {
		p.Workflow = strings.HasPrefix(strings.ToLower(answer), "y")
		return nil
	})
}
