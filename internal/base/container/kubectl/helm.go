package kubectl

import (
	"context"
	"maps"
	"slices"
	"strings"
)

// Chart is a Helm chart with its values.
type Chart struct {
	Release string
	Path    string            // a directory or an archive
	Values  []string          // paths of files
	Set     map[string]string // single values, as --set takes them
}

// Render returns the objects that an installation of a chart would create, with its install hooks.
func (c *Client) Render(ctx context.Context, chart Chart) ([]Object, error) {
	version, err := c.Version(ctx)
	if err != nil {
		return nil, err
	}
	args := []string{"template", "--namespace=" + c.Namespace, "--kube-version=" + version}
	for _, file := range chart.Values {
		args = append(args, "--values="+file)
	}
	for _, name := range slices.Sorted(maps.Keys(chart.Set)) {
		args = append(args, "--set="+name+"="+chart.Set[name])
	}
	text, err := output(ctx, "helm", append(args, "--", chart.Release, chart.Path)...)
	if err != nil {
		return nil, err
	}
	objects, err := Parse(text)
	return slices.DeleteFunc(objects, func(o Object) bool {
		hooks := Field[string](o, "metadata", "annotations", "helm.sh/hook")
		return hooks != "" && !strings.Contains(hooks, "-install")
	}), err
}

// Version returns the cluster's version of Kubernetes.
func (c *Client) Version(ctx context.Context) (string, error) {
	var version struct{ GitVersion string }
	err := c.Get(ctx, "/version", &version)
	return version.GitVersion, err
}
