package systemfile

import (
	"maps"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v3"
)

// followed are the attributes of services that Rift follows, and those that change nothing in a
// test. A * stands for the name of a network.
var followed = strings.Fields(`name image command entrypoint environment env_file ports expose user stop_signal healthcheck scale
	depends_on volumes tmpfs configs secrets hostname domainname container_name links extra_hosts working_dir init restart
	platform stdin_open cap_add cap_drop group_add security_opt sysctls ulimits shm_size profiles extends
	build.context build.dockerfile build.dockerfile_inline build.args build.target build.secrets build.ssh build.additional_contexts
	deploy.replicas deploy.restart_policy networks.*.aliases networks.*.ipv4_address

	labels label_file annotations logging tty attach pull_policy stop_grace_period develop
	build.labels build.tags build.cache_from build.cache_to deploy.labels deploy.mode networks.*.priority`)

// reasons say why attributes are left out.
var reasons = map[string]string{
	"network_mode":     "each node has an address of its own on the run's network",
	"mem_limit":        setByFaults,
	"memswap_limit":    setByFaults,
	"cpus":             setByFaults,
	"deploy.resources": setByFaults,
	"privileged":       "nodes must not reach this machine; cap_add is followed",
	"volumes_from":     "list the volumes themselves",
}

const setByFaults = "only the faults cpu and memory limit a node"

// leftOut warns of the attributes of a service that Rift does not follow, also if they come from
// another file.
func (c *composition) leftOut(s types.ServiceConfig) {
	var attributes map[string]any
	if text, err := yaml.Marshal(s); err != nil || yaml.Unmarshal(text, &attributes) != nil {
		c.warn("services."+s.Name, "cannot list its attributes; some may be left out")
	}
	c.unfollowed("services."+s.Name, "", attributes)
}

// unfollowed warns of the attributes below a field. Pattern is the field as followed has it.
func (c *composition) unfollowed(field, pattern string, attributes map[string]any) {
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		at := join(pattern, name)
		if pattern == "networks" {
			at = "networks.*"
		}
		within, nested := attributes[name].(map[string]any)
		switch {
		case slices.Contains(followed, at) || strings.HasPrefix(name, "x-") || attributes[name] == nil || nested && len(within) == 0:
		case nested && slices.ContainsFunc(followed, func(f string) bool { return strings.HasPrefix(f, at+".") }):
			c.unfollowed(join(field, name), at, within)
		case reasons[at] != "":
			c.warn(join(field, name), "left out: %s", reasons[at])
		default:
			c.warn(join(field, name), "left out")
		}
	}
}
