package history

import "strings"

// OnHosts returns a command of rift that makes the test again, such as replay, with the flags that
// name its machines or its namespace.
func (t Test) OnHosts(command string, args ...string) []string {
	if t.Cluster == Kubernetes {
		args = append(t.Namespace.Flags(), args...)
	}
	if len(t.Hosts) == 0 {
		return append([]string{command}, args...)
	}
	return append([]string{command, "--hosts", strings.Join(t.Hosts, ",")}, args...)
}
