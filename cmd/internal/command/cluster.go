package command

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/usage"
	"rift/internal/base/container/kubectl"
	"rift/internal/base/remote/sshconn"
	"rift/internal/search/trial/runner"
)

// AddHostsFlags adds --hosts to every subcommand of root that has --cluster, and validates the two
// together before the command runs.
func (a *App) AddHostsFlags(root *cobra.Command) {
	for _, c := range root.Commands() {
		if c.Flags().Lookup("cluster") == nil || c.Hidden {
			continue
		}
		if c.Flags().Lookup("hosts") == nil {
			HostsFlag(c, &a.Hosts)
		}
		c.PreRunE = checkHosts
	}
}

// HostsFlag adds --hosts to c.
func HostsFlag(c *cobra.Command, hosts *[]string) {
	c.Flags().StringSliceVar(hosts, "hosts", nil, "machines for --cluster ssh, as ssh destinations: a,b,admin@c")
}

// checkHosts validates --hosts against --cluster. On its own, --hosts implies --cluster ssh.
func checkHosts(c *cobra.Command, _ []string) error {
	flags := c.Flags()
	if flags.Changed("hosts") && !flags.Changed("cluster") {
		if err := flags.Set("cluster", harness.SSH); err != nil {
			return err
		}
	}
	switch cluster := flags.Lookup("cluster").Value.String(); {
	case cluster == harness.SSH:
		hosts, err := flags.GetStringSlice("hosts")
		if err := cmp.Or(err, sshconn.Check(hosts)); err != nil {
			return usage.Errorf("invalid --hosts: %w", err)
		}
	case flags.Changed("hosts"):
		return usage.Errorf("invalid --cluster %q: must be ssh when --hosts is set", cluster)
	}
	return checkNamespace(c)
}

// CheckHostsFor validates --hosts for rerunning a recorded test. The recorded hosts are not used as
// a default, because the run may come from a network where those names mean other machines.
func (a *App) CheckHostsFor(t history.Test) error {
	switch {
	case t.Cluster != harness.SSH && len(a.Hosts) > 0:
		return usage.Errorf("--hosts only applies to runs on ssh, and this run was on %s", t.Cluster)
	case t.Cluster != harness.SSH:
		return nil
	case len(a.Hosts) == 0:
		return usage.Errorf("--hosts is required; to use the same machines as the run, add --hosts %s", shell.Quote(strings.Join(t.Hosts, ",")))
	}
	if err := sshconn.Check(a.Hosts); err != nil {
		return usage.Errorf("invalid --hosts: %w", err)
	}
	return nil
}

// NamespaceFlags adds --namespace, --context and --image to c.
func NamespaceFlags(c *cobra.Command, n *history.Namespace) {
	f := c.Flags()
	f.StringVar(&n.Name, "namespace", "", "namespace for --cluster kubernetes; must allow privileged pods")
	f.StringVar(&n.Context, "context", "", "kubeconfig context, for --cluster kubernetes (default: the current context)")
	f.StringVar(&n.Image, "image", "", "rift's own image, for --cluster kubernetes (default: the one that 'rift image' writes)")
}

var namespaceName = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)

// checkNamespace validates --namespace against --cluster. On its own, --namespace implies --cluster
// kubernetes. It also pins --context, so that a soak stays on one cluster.
func checkNamespace(c *cobra.Command) error {
	flags := c.Flags()
	namespace, cluster := flags.Lookup("namespace"), flags.Lookup("cluster")
	switch onKubernetes := cluster.Value.String() == history.Kubernetes; {
	case namespace == nil && onKubernetes:
		return usage.Errorf("rift %s does not support --cluster kubernetes", c.Name())
	case namespace == nil:
		return nil
	case !namespace.Changed && (onKubernetes || flags.Changed("context") || flags.Changed("image")):
		return usage.Errorf("--namespace is required with --cluster kubernetes, --context or --image")
	case !namespace.Changed:
		return nil
	case cluster.Changed && !onKubernetes:
		return usage.Errorf("invalid --cluster %q: must be kubernetes when --namespace is set", cluster.Value)
	case !namespaceName.MatchString(namespace.Value.String()):
		return usage.Errorf("invalid --namespace %q: must be at most 63 lowercase letters, digits and hyphens", namespace.Value)
	}
	if err := flags.Set("cluster", history.Kubernetes); err != nil || flags.Changed("context") {
		return err
	}
	current, err := kubectl.CurrentContext(c.Context())
	if err != nil {
		return fmt.Errorf("--cluster kubernetes: %w", err)
	}
	return flags.Set("context", current)
}

// CheckNamespaceFor validates the Kubernetes flags for rerunning a recorded test. The recorded
// values are not used as defaults, because someone else's run directory must not choose an image
// that runs as root.
func (a *App) CheckNamespaceFor(t history.Test) error {
	switch {
	case t.Cluster != history.Kubernetes && a.Namespace != history.Namespace{}:
		return usage.Errorf("--namespace, --context and --image only apply to runs on kubernetes, and this run was on %s", t.Cluster)
	case t.Cluster == history.Kubernetes && (a.Namespace.Context == "" || !namespaceName.MatchString(a.Namespace.Name)):
		return usage.Errorf("--context and --namespace are required; to use the same as the run, add --context %s --namespace %s",
			shell.Quote(t.Namespace.Context), shell.Quote(t.Namespace.Name))
	}
	return nil
}

// ClusterFlag adds --cluster to c.
func ClusterFlag(c *cobra.Command, cluster *string) {
	c.Flags().StringVar(cluster, "cluster", "auto",
		"where to run the nodes: docker, local (network namespaces; needs root or user namespaces), ssh, kubernetes or auto")
}

// CheckCluster returns a usage error unless cluster is a valid value of --cluster.
func CheckCluster(cluster string) error { return usage.OneOf("--cluster", cluster, runner.Clusters) }
