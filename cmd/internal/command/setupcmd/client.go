package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/cmd/internal/program/reexec"
	"rift/cmd/internal/setup/clientcheck"
	"rift/harness"
	"rift/harness/custom"
	"rift/harness/custom/process"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/base/scratch"
	"rift/internal/base/secret"
	"rift/internal/history/exchange"
	"rift/internal/prose"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
	"rift/internal/systemfile"
	"rift/workloads"
)

// clientTimeout is the default timeout of an operation.
const clientTimeout = 5 * time.Second

// clientFlags are the flags of rift client.
type clientFlags struct {
	test    runspec.Options
	cluster string
	at      []string
	check   bool
}

func (a app) clientCommand() *cobra.Command {
	var o clientFlags
	c := &cobra.Command{
		Use:   "client FILE",
		Short: "Send operations to your store, or check that Rift can talk to it",
		Long: `Starts the nodes in a system file, or connects to running ones with --at, and
executes operations from standard input. Each line has a function, a key and a
JSON value.

With --check, it tests each of the client's functions, reports wrong responses,
and lists the workloads that the client supports. It exits with 1 if a response
was wrong or no workload is supported.`,
		Example: `  rift client kv.yaml --check
  rift client kv.yaml --at 127.0.0.1:8080
  echo 'write r1 3' | rift client kv.yaml --at 127.0.0.1:8080`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usage.Errorf("expected one system file, such as kv.yaml, but got %d arguments", len(args))
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			o.test.System = args[0]
			if len(o.at) > 0 {
				return a.clientAt(c.Context(), o)
			}
			return a.clientOfNodes(c, o)
		},
	}
	f := c.Flags()
	f.BoolVar(&o.check, "check", false, "test the client instead of reading operations")
	f.StringSliceVar(&o.at, "at", nil, "addresses of running nodes, such as 127.0.0.1:8080")
	f.StringVar(&o.cluster, "cluster", "auto", "where to run the nodes: docker, local, ssh, kubernetes, auto, or sim with --check")
	command.NamespaceFlags(c, &a.Namespace)
	f.IntVarP(&o.test.Nodes, "nodes", "n", 3, "number of nodes, unless the system file sets it")
	f.DurationVar(&o.test.OpTimeout, "op-timeout", clientTimeout, "timeout for each operation")
	f.StringToStringVar(&o.test.Set, "set", nil, "system options, as `name=value`")
	return c
}

// described is a system defined by a system file.
type described interface{ File() systemfile.File }

// clientOfNodes validates the flags, moves to a process that can reach the nodes if necessary, and
// calls clientOfCluster.
func (a app) clientOfNodes(c *cobra.Command, o clientFlags) error {
	if err := usage.OneOf("--cluster", o.cluster, append(slices.Clone(runner.Clusters), history.Simulated)); err != nil {
		return err
	}
	s, err := runspec.FindSystem(o.test.System, o.test.Program)
	if err != nil {
		return err
	}
	d, ok := s.(described)
	if !ok {
		return usage.Errorf("%s is not defined by a system file; expected a file such as kv.yaml", s.Name())
	}
	o.test.Fixed = command.Fixed(c.Flags())
	if err := o.test.FillForSystem(); err != nil {
		return err
	}
	if o.test.Workload == "list-append" { // lists get clients of their own; see Session.OpenLists
		o.test.Workload = "rw-register"
	}
	o.test.Concurrency, o.test.Time = "1", time.Second
	if o.cluster == "auto" && o.check && d.File().UsesProgramDir() && native.Able(c.Context()) == nil {
		o.cluster = history.Simulated
	}
	if o.cluster == history.Simulated && !o.check {
		return usage.Errorf("--cluster sim needs --check: a simulation cannot wait for your input")
	} else if o.cluster == history.Simulated {
		return a.checkInSimulation(c.Context(), o)
	}
	o.cluster = runner.ClusterFor(o.cluster, s)
	if done, err := a.ReachNodes(c.Context(), o.cluster); o.check && errors.Is(err, reexec.ErrNowhere) {
		return cmp.Or(a.ReachSimulation(c.Context(), history.Native), err)
	} else if done || err != nil {
		return err
	}
	return a.clientOfCluster(c.Context(), o)
}

// clientAt uses the client against nodes that are already running.
func (a app) clientAt(ctx context.Context, o clientFlags) (err error) {
	f, err := systemfile.Read(o.test.System)
	if err != nil {
		return usage.Wrap(err)
	}
	image, err := a.clientImage(ctx, f)
	if err != nil {
		return err
	}
	dir, err := scratch.Dir()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	s := clientcheck.Session{File: f, Image: image, Dir: dir, Test: history.Test{Options: o.test.Set}}
	defer func() { err = errors.Join(err, s.End()) }()
	for i, text := range o.at {
		at, err := resolve(ctx, text)
		if err != nil {
			return usage.Errorf("invalid --at %q: %w", text, err)
		}
		if err := s.Add(fmt.Sprintf("n%d", i+1), at); err != nil {
			return err
		}
	}
	return a.useClient(ctx, &s, o, runner.RedactorFor(s.Nodes[0].System, s.Test))
}

// clientImage obtains the image in which the client of a system file runs, if it does.
func (a app) clientImage(ctx context.Context, f systemfile.File) (process.Image, error) {
	if !f.Client.InImage {
		return process.Image{}, nil
	}
	s, err := custom.New(f)
	if err != nil {
		return process.Image{}, usage.Wrap(err)
	}
	err = a.Runner("docker", "").ProvideImages(ctx, s)
	return s.(*custom.System).UnpackedClient(), err
}

// resolve resolves HOST:PORT to an IPv4 address and port.
func resolve(ctx context.Context, text string) (netip.AddrPort, error) {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		return netip.AddrPort{}, errors.New("must be HOST:PORT")
	}
	n, err := net.DefaultResolver.LookupPort(ctx, "tcp", port)
	if err != nil {
		return netip.AddrPort{}, err
	}
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip4", host)
	if err != nil {
		return netip.AddrPort{}, err
	}
	return netip.AddrPortFrom(ips[0].Unmap(), uint16(n)), nil
}

// clientOfCluster starts a temporary cluster and uses the client against it.
func (a app) clientOfCluster(ctx context.Context, o clientFlags) (err error) {
	spec, err := runspec.New(o.test)
	if err != nil {
		return err
	}
	r := a.Runner(o.cluster, "")
	r.Sweep(ctx)
	scratch, done, err := r.Scratch(ctx, spec.System, spec.Test)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	fmt.Fprintf(a.Err, "starting %s of %s (%s)\n", plural.Count(spec.Test.Nodes, "node"), spec.System.Name(), scratch.Hosts.Kind())
	return a.useCluster(ctx, scratch, o)
}

// useCluster starts the nodes of a spec, and uses the client against them.
func (a app) useCluster(ctx context.Context, spec harness.Spec, o clientFlags) error {
	f := spec.System.(described).File()
	return harness.Scratch(ctx, spec, func(c *harness.Cluster) error {
		s := clientcheck.Session{File: f, Dir: spec.Dir, Test: spec.Test}
		if own, ok := spec.System.(*custom.System); ok {
			s.Image = own.UnpackedClient()
		}
		running := lists.Filter(c.All(), func(n harness.Node) bool { _, up := c.Host(n.Name); return up })
		s.Exited = func() string {
			return cmp.Or(lists.Map(running, func(n harness.Node) string { return c.Exited(ctx, n.Name) })...)
		}
		for _, n := range c.All() {
			if (n.Role == f.Clients || len(f.Roles) == 1) && !spec.Test.IsWitness(n.Name) {
				s.Nodes = append(s.Nodes, clientcheck.Node{Node: n, System: spec.System})
			}
		}
		return errors.Join(a.useClient(ctx, &s, o, spec.Secrets), s.End())
	})
}

// useClient checks the client, or executes the operations on standard input. It masks the secrets
// in all that it prints.
func (a app) useClient(ctx context.Context, s *clientcheck.Session, o clientFlags, secrets *secret.Redactor) (err error) {
	ctx = secret.NewContext(ctx, secrets)
	out, errs := secrets.Stream(a.Out), secrets.Stream(a.Err)
	defer func(out, errs io.Writer) { a.Out, a.Err = out, errs }(a.Out, a.Err)
	defer func() { err = secrets.Error(errors.Join(err, out.Close(), errs.Close())) }()
	a.Out, a.Err = out, errs
	if o.check {
		return a.checkClient(ctx, s, o.test)
	}
	t := clientcheck.Talk{
		Functions: runspec.FunctionNames(s.Nodes[0].System), Open: s.Open, Timeout: o.test.OpTimeout,
		Prompt: terminal.Is(os.Stdin), Out: a.Out, After: func() { s.ShowErrors(a.Err) },
	}
	for _, n := range s.Nodes {
		t.Nodes = append(t.Nodes, n.Name)
	}
	if len(t.Functions) == 0 {
		return usage.Errorf("%s has only test templates, and no operations to send", s.File.Path)
	}
	if t.Prompt {
		example := t.Functions[0] + " r1"
		if own := clientcheck.Examples(s.File.OperationSpecs()); len(own) > 0 {
			example = strings.TrimSpace(own[0].F + " " + string(own[0].Value))
		}
		fmt.Fprintf(a.Out, "functions: %s (for example: %s)\nnodes: %s (type a name to switch to it)\nPress Ctrl-D to exit.\n",
			strings.Join(t.Functions, ", "), example, strings.Join(t.Nodes, ", "))
	}
	return t.Run(ctx, os.Stdin)
}

func (a app) checkClient(ctx context.Context, s *clientcheck.Session, o runspec.Options) error {
	subject := clientcheck.Subject{
		Functions: s.Nodes[0].System.Functions(), Timeout: o.OpTimeout, Secrets: exchange.RedactorFor(s.Nodes[0].System, s.Test),
		Own: s.File.OperationSpecs(), TryChecks: func(each func(string, error)) { s.TryChecks(ctx, each) }, Exited: s.Exited,
	}
	subject.Unordered = s.File.Model["fifo"] == "false"
	subject.Binder, _ = s.Nodes[0].System.(clientcheck.Binder)
	defer func() {
		for _, c := range slices.Concat(subject.Clients, subject.Lists, []harness.Client{subject.Dead}) {
			if c != nil {
				c.Close()
			}
		}
	}()
	var err error
	for i := range s.Nodes {
		c, err := s.Open(ctx, i)
		if err != nil {
			return err
		}
		subject.Clients = append(subject.Clients, c)
	}
	if subject.Lists, err = s.OpenLists(ctx); err != nil {
		return err
	}
	if subject.Dead, err = s.OpenDead(ctx); err != nil {
		return err
	}
	wrong, unsure := 0, false
	fit, err := clientcheck.Run(ctx, subject, func(r clientcheck.Result) {
		switch {
		case r.Wrong == nil:
			fmt.Fprintln(a.Out, "✓", r.What)
		case r.Optional:
			fmt.Fprintf(a.Out, "- not supported: %s\n    %v\n", r.What, r.Wrong)
		default:
			wrong++
			fmt.Fprintf(a.Out, "✗ %s\n    %v\n", r.What, r.Wrong)
			printCalls(a.Out, r.Calls)
			unsure = unsure || clientcheck.Indeterminate(r.Wrong) && !errors.Is(r.Wrong, clientcheck.ErrTimeout)
			s.ShowErrors(a.Err)
		}
	})
	if e, exited := errors.AsType[*clientcheck.ExitError](err); exited {
		fmt.Fprintln(a.Out, "✗", e.During.What)
		printCalls(a.Out, e.During.Calls)
		for line := range strings.SplitSeq(e.Exit, "\n") {
			fmt.Fprintln(a.Out, "   ", prose.Visible(strings.ReplaceAll(line, "\t", "  ")))
		}
		fmt.Fprintln(a.Out, "The store crashed without any fault, so the other checks were skipped.")
		a.Exit = command.ExitInvalid
		return nil
	} else if err != nil {
		return err
	}
	for _, warning := range subject.Warnings() {
		fmt.Fprintln(a.Out, "warning:", warning)
	}
	fit = lists.Filter(fit, func(w workloads.Workload) bool {
		err := o.CheckKeys(w.Name)
		if err != nil {
			fmt.Fprintf(a.Out, "- not supported: the workload %s\n    %v\n", w.Name, err)
		}
		return err == nil
	})
	if wrong > 0 || len(fit) == 0 {
		a.Exit = command.ExitInvalid
	}
	if unsure {
		fmt.Fprintf(a.Out, "info means that the outcome is unknown. If such an error guarantees that nothing happened, "+
			"as when a follower rejects a write, list it under `fail:` in %s\n", filepath.Base(s.File.Path))
	}
	printFitting(a.Out, subject.Functions, fit)
	return nil
}

// printCalls prints the last few requests of a check, with their responses.
func printCalls(out io.Writer, calls []history.Call) {
	const limit = 8
	for _, call := range calls[max(0, len(calls)-limit):] {
		for _, line := range call.Lines() {
			quoted := strconv.QuoteToGraphic(line) // a response must not control the terminal
			fmt.Fprintln(out, "     ", strings.NewReplacer(`\"`, `"`, `\\`, `\`).Replace(quoted[1:len(quoted)-1]))
		}
	}
}

// printFitting lists the workloads that a client supports, and the optional functions that it
// lacks.
func printFitting(out io.Writer, functions []string, fit []workloads.Workload) {
	names := lists.Map(fit, func(w workloads.Workload) string { return w.Name })
	if len(names) == 0 {
		fmt.Fprintln(out, shell.Advice("the client supports no workload; `rift list workloads` shows the functions that each one needs"))
		return
	}
	fmt.Fprintln(out, "workloads:", strings.Join(names, ", "))
	for _, w := range fit {
		if without := w.Without(functions); len(without) > 0 {
			fmt.Fprintf(out, "  %s runs without %s\n", w.Name, strings.Join(without, ", "))
		}
	}
}
