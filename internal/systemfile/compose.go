package systemfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"rift/internal/base/secret"
	"rift/internal/base/yamlconf"
)

// A composition is a Docker Compose file that is being converted to a File.
type composition struct {
	r         *reader
	path      string
	project   *types.Project
	lines     map[string]int // of each field in the Compose file, such as services.db.image
	warnings  []string
	warned    []string          // the topics of warnOnce
	given     secret.Set        // see File.Given
	variables map[string]string // that were interpolated
	clients   string            // the service that the system file calls the store; may be empty
	whole     bool              // all services run, and not only those that the store needs

	running []group // the roles of the test
	jobs    []job
}

// compose reads a Docker Compose file, and returns nil if it is invalid. It enables the profiles of
// the service named clients, which may be empty.
func (r *reader) compose(path, clients string) *composition {
	c := &composition{r: r, path: path, clients: clients, lines: make(map[string]int), variables: make(map[string]string)}
	text, err := readText(path)
	if err != nil {
		r.Errorf("compose", "%v", err)
		return nil
	}
	if root, _ := yamlconf.NewReader(path).Parse(text); root != nil {
		c.note("", root)
	}
	c.project, err = c.load()
	if err != nil {
		line, why := c.explain(err, text)
		r.Add(yamlconf.Error{Path: path, Line: line, Text: why})
		return nil
	}
	c.noteValues(c.variables)
	return c
}

// note records the line of each field, down to the nested attributes of services.
func (c *composition) note(path string, n *yamlconf.Node) {
	if strings.Count(path, ".") > 3 {
		return
	}
	for _, e := range yamlconf.Entries(n) {
		field := yamlconf.Join(path, e.Name)
		c.lines[field] = e.Key.Line
		c.note(field, e.Value)
	}
}

// lineOf returns the line of a field in the Compose file, or of the closest enclosing one.
func (c *composition) lineOf(field string) int {
	for field != "" && c.lines[field] == 0 {
		field = field[:max(strings.LastIndexByte(field, '.'), 0)]
	}
	return max(c.lines[field], 1)
}

// warn adds a warning about a field of the Compose file.
func (c *composition) warn(field, format string, args ...any) {
	c.warnings = append(c.warnings, fmt.Sprintf("%s:%d: %s: %s", c.path, c.lineOf(field), field, fmt.Sprintf(format, args...)))
}

// warnOnce is like warn, but warns only once per topic.
func (c *composition) warnOnce(topic, field, format string, args ...any) {
	if !slices.Contains(c.warned, topic) {
		c.warned = append(c.warned, topic)
		c.warn(field, format, args...)
	}
}

// refuse reports an error in the Compose file.
func (c *composition) refuse(field, format string, args ...any) {
	c.r.Add(yamlconf.Error{Path: c.path, Line: c.lineOf(field), Field: field, Text: fmt.Sprintf(format, args...)})
}

// logs guards the Compose library's logger, which is global.
var logs sync.Mutex

// load reads the file with the Compose library.
func (c *composition) load() (*types.Project, error) {
	logs.Lock()
	defer logs.Unlock()
	log := logrus.StandardLogger()
	output, hooks := log.Out, log.ReplaceHooks(make(logrus.LevelHooks))
	log.SetOutput(io.Discard)
	log.AddHook(hook{c})
	defer func() { log.SetOutput(output); log.ReplaceHooks(hooks) }()

	path, err := filepath.Abs(c.path)
	if err != nil {
		return nil, err
	}
	options, err := cli.NewProjectOptions(withOverride(path),
		cli.WithWorkingDirectory(filepath.Dir(path)), cli.WithOsEnv, cli.WithEnvFiles(), cli.WithDotEnv, cli.WithDefaultProfiles(),
		cli.WithLoadOptions(c.noteVariables))
	if err != nil {
		return nil, err
	}
	project, err := options.LoadProject(context.Background())
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(project.DisabledServices)) {
		if stem, _ := splitName(name); name == c.clients || stem == c.clients {
			if project, err = project.WithServicesEnabled(name); err != nil {
				return nil, err
			}
			return project.WithServicesEnvironmentResolved(false)
		}
	}
	return project, nil
}

// withOverride returns a file, and the override file that `docker compose up` would merge into it.
func withOverride(path string) []string {
	if slices.Contains(cli.DefaultFileNames, filepath.Base(path)) {
		for _, name := range cli.DefaultOverrideFileNames {
			override := filepath.Join(filepath.Dir(path), name)
			if _, err := os.Stat(override); err == nil {
				return []string{path, override}
			}
		}
	}
	return []string{path}
}

// noteVariables makes the loader record interpolated values, which may be secrets.
func (c *composition) noteVariables(o *loader.Options) {
	if o.Interpolate == nil {
		return
	}
	substitute := o.Interpolate.Substitute
	o.Interpolate.Substitute = func(text string, lookUp template.Mapping) (string, error) {
		return substitute(text, func(name string) (string, bool) {
			value, ok := lookUp(name)
			c.variables[name] = value
			return value, ok
		})
	}
}

// noteEnvironment notes as secrets the values that a service takes from its env files, and from the
// environment without interpolation.
func (c *composition) noteEnvironment(s types.ServiceConfig) {
	values := make(map[string]string)
	for _, file := range s.EnvFiles {
		if f, err := os.Open(file.Path); err == nil { // it may be optional
			_ = dotenv.ParseWithFormat(f, file.Path, values, c.project.Environment.Resolve, file.Format) // it has been parsed before
			f.Close()
		}
	}
	passed := maps.Clone(s.Environment)
	if s.Build != nil {
		passed = make(types.MappingWithEquals).OverrideBy(s.Build.Args).OverrideBy(s.Environment)
	}
	for name, v := range passed {
		if v != nil && *v == c.project.Environment[name] {
			values[name] = *v
		}
	}
	c.noteValues(values)
}

// noteValues records values as secrets, unless they are clearly harmless.
func (c *composition) noteValues(values map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !secret.IsPlain(name, values[name]) {
			c.given.Add(name, values[name])
		}
	}
}

// hook collects the warnings of the Compose library.
type hook struct{ c *composition }

// Levels implements logrus.Hook.
func (hook) Levels() []logrus.Level { return []logrus.Level{logrus.WarnLevel} }

// Fire implements logrus.Hook.
func (h hook) Fire(e *logrus.Entry) error {
	if !strings.Contains(e.Message, "`version` is obsolete") {
		h.c.warnings = append(h.c.warnings, h.c.path+": "+e.Message)
	}
	return nil
}

var (
	composeNoise     = regexp.MustCompile(`^validating \S+: |^failed to parse \S+: |: invalid compose project$`)
	unknownAttribute = regexp.MustCompile(`(\S+) false schema`)
	// composeField matches the field that an error of the Compose library names.
	composeField   = regexp.MustCompile(`\bservices\.[A-Za-z0-9_.-]*[A-Za-z0-9_-]`)
	composeService = regexp.MustCompile(`\bservice "([^"]+)"`)
)

// explain returns the line and the message for an error of the Compose library. The library's
// errors are plain strings, so the line is a best guess from the field that the message names.
func (c *composition) explain(err error, text []byte) (line int, why string) {
	if syntax, ok := errors.AsType[yamlconf.SyntaxError](yamlconf.CheckSyntax(text)); ok {
		return syntax.Line, "invalid YAML: " + syntax.Problem
	}
	why = composeNoise.ReplaceAllString(err.Error(), "")
	why = unknownAttribute.ReplaceAllString(why, "$1: unknown attribute")
	if m := composeField.FindString(why); m != "" {
		return c.lineOf(m), why
	}
	if m := composeService.FindStringSubmatch(why); m != nil {
		return c.lineOf("services." + m[1]), why
	}
	return 1, why
}

// inOrder returns the names of the services in the order of the file.
func (c *composition) inOrder() []string {
	names := slices.Sorted(maps.Keys(c.project.Services))
	slices.SortStableFunc(names, func(a, b string) int { return c.lineOf("services."+a) - c.lineOf("services."+b) })
	return names
}
