package history

import "strings"

// OnHosts returns a command of rift that makes the test again, such as replay, with --hosts if the
// test has any.
func (t Test) OnHosts(command string, args ...string) []string {
	if len(t.Hosts) == 0 {
		return append([]string{command}, args...)
	}
	return append([]string{command, "--hosts", strings.Join(t.Hosts, ",")}, args...)
}
