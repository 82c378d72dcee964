package systemfile

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// A group is a set of services that are nodes of one role: they have the same image, and their
// names differ only in a number or a final letter.
type group struct {
	name     string
	image    string
	services []types.ServiceConfig
}

// groups returns the roles of which a Compose file consists, in its order. Jobs are not among them.
func (c *composition) groups() (all []group) {
	for _, name := range c.inOrder() {
		s := c.project.Services[name]
		if c.isJob(s) {
			continue
		}
		stem, _ := splitName(name)
		i := slices.IndexFunc(all, func(g group) bool { return g.name == stem && g.image == imageOf(s) })
		if i < 0 {
			all, i = append(all, group{name: stem, image: imageOf(s)}), len(all)
		}
		all[i].services = append(all[i].services, s)
	}
	for i, g := range all {
		slices.SortStableFunc(g.services, func(a, b types.ServiceConfig) int {
			_, x := splitName(a.Name)
			_, y := splitName(b.Name)
			return x - y
		})
		if len(g.services) == 1 {
			all[i].name = g.services[0].Name
		}
	}
	for i, g := range all {
		if slices.IndexFunc(all, func(o group) bool { return o.name == g.name }) != i {
			all[i].name = g.services[0].Name
		}
	}
	return all
}

// imageOf returns a string that identifies a service's image.
func imageOf(s types.ServiceConfig) string {
	if s.Build != nil && s.Image == "" {
		return s.Build.Context + " " + s.Build.Dockerfile
	}
	return s.Image
}

// numbered are the ways in which names count nodes: db1, db-a, node1-db.
var numbered = []*regexp.Regexp{
	regexp.MustCompile(`^(.*[^\d._-])[._-]*(\d+)()$`),
	regexp.MustCompile(`^(.+)[._-]([a-i])()$`),
	regexp.MustCompile(`^(.*[^\d._-])[._-]*(\d+)([._-]\D+)$`),
}

// splitName returns the name of a service without its ordinal, and the ordinal as a number.
func splitName(name string) (stem string, ordinal int) {
	for _, pattern := range numbered {
		if m := pattern.FindStringSubmatch(name); m != nil {
			n, _ := strconv.ParseInt(m[2], 36, 32) // the order of digits and of letters is kept
			return m[1] + m[3], int(n)
		}
	}
	return name, 0
}

// has reports whether a service of this name is in the group, or the group has the name itself.
func (g group) has(name string) bool {
	return g.name == name || slices.ContainsFunc(g.services, func(s types.ServiceConfig) bool { return s.Name == name })
}

// needed returns a group and those that it needs, which come first.
func (c *composition) needed(all []group, of group, seen []string) (order []group) {
	seen = append(seen, of.name)
	for _, other := range all {
		if slices.Contains(seen, other.name) || !c.dependsOn(of, other) && (!c.connectsTo(of, other) || c.reaches(all, other, of)) {
			continue
		}
		for _, g := range c.needed(all, other, seen) {
			if !slices.ContainsFunc(order, func(o group) bool { return o.name == g.name }) {
				order = append(order, g)
			}
		}
	}
	return append(order, of)
}

// inStartOrder returns all groups, each after those that it needs.
func (c *composition) inStartOrder(all []group) (order []group) {
	for _, last := range all {
		for _, g := range c.needed(all, last, nil) {
			if !slices.ContainsFunc(order, func(o group) bool { return o.name == g.name }) {
				order = append(order, g)
			}
		}
	}
	return order
}

// dependsOn reports whether a group depends on another, by itself or through a job.
func (c *composition) dependsOn(g, other group) bool {
	return slices.ContainsFunc(slices.Concat(g.services, c.jobsBefore(g.services)), func(s types.ServiceConfig) bool {
		return slices.ContainsFunc(s.GetDependencies(), other.has)
	})
}

// reaches reports whether a chain of dependencies leads from one group to another.
func (c *composition) reaches(all []group, from, to group) bool {
	rest := slices.DeleteFunc(slices.Clone(all), func(g group) bool { return g.name == from.name })
	return slices.ContainsFunc(rest, func(g group) bool {
		return c.dependsOn(from, g) && (g.name == to.name || c.reaches(rest, g, to))
	})
}

// namesHosts matches the names of settings whose values are hosts.
var namesHosts = regexp.MustCompile(`(?i)host|addr|seed|node|peer|join|server|connect|endpoint|replicaof|slaveof`)

// connectsTo reports whether a group's environment, command or bound files have another group as a
// host. Many files leave out depends_on, since the store retries.
func (c *composition) connectsTo(g, other group) bool {
	var names []string
	for _, s := range other.services {
		for _, name := range c.names(s) {
			names = append(names, regexp.QuoteMeta(name))
		}
	}
	host := `(` + strings.Join(names, "|") + `)`
	withPort := regexp.MustCompile(`(^|[\s=,;'"@]|//)` + host + `:\d`)
	alone := regexp.MustCompile(`(^|[\s=,;'"@]|//)` + host + `($|[\s,;'"/])`)
	is := func(setting, value string) bool {
		return withPort.MatchString(value) || namesHosts.MatchString(setting) && alone.MatchString(value)
	}
	for _, s := range g.services {
		for name, v := range s.Environment {
			if v != nil && is(name, *v) {
				return true
			}
		}
		for _, v := range s.Volumes {
			if v.Type == types.VolumeTypeBind && withPort.MatchString(configuration(v.Source)) {
				return true
			}
		}
		previous := ""
		for _, word := range strings.Fields(strings.Join(slices.Concat(s.Entrypoint, s.Command), " ")) {
			flag, value, ok := strings.Cut(word, "=")
			if ok && is(flag, value) || strings.HasPrefix(previous, "-") && is(previous, word) || is("", word) {
				return true
			}
			previous = word
		}
	}
	return false
}

var commentLine = regexp.MustCompile(`(?m)^\s*#.*$`)

// configuration returns the text of a small file without its comments; empty for anything else.
func configuration(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxSize || isOfMachine(path) {
		return ""
	}
	text, _ := os.ReadFile(path) // the mount reports an error
	return commentLine.ReplaceAllString(string(text), "")
}

// role converts a group to a role.
func (c *composition) role(g group) Role {
	var each []Role
	for _, s := range g.services {
		one := c.service(s)
		one.Name = g.name
		for _, job := range c.jobsBefore([]types.ServiceConfig{s}) {
			one.Before = append(one.Before, c.job(job))
		}
		c.awaited(&one, s, g)
		if len(g.services) == 1 {
			return one
		}
		if one.Nodes > 1 {
			c.warn("services."+s.Name, "replicas ignored: the service is a single node of %s", g.name)
		}
		one.Nodes = 1
		each = append(each, one)
	}
	r := each[0]
	r.Each, r.Nodes = each, len(each)
	return r
}

// awaited makes a node's start wait for its health check, if another node of its group depends on
// it. Dependencies between groups need no such wait: a role starts once the earlier roles serve.
func (c *composition) awaited(r *Role, s types.ServiceConfig, g group) {
	for _, other := range c.running {
		for _, waiting := range other.services {
			switch {
			case waiting.DependsOn[s.Name].Condition != types.ServiceConditionHealthy:
			case r.Ready.IsZero():
				c.warn("services."+s.Name, "%s waits for its health check, but the file defines none and Rift does not use the image's; add a healthcheck", waiting.Name)
			case other.name == g.name:
				r.Container.Healthy = healthCheck(s)
			}
		}
	}
}
