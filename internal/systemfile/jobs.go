package systemfile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// job is a service that runs once.
type job struct {
	service types.ServiceConfig
	after   bool // it initializes nodes that run; else nodes wait for it
}

var (
	jobName    = regexp.MustCompile(`(?i)(^|[^a-z])(init|initiali[sz]er?|initiate|setup|bootstrap|creator|migrate|migrations?|certgen)([^a-z]|$)`)
	jobCommand = regexp.MustCompile(`(^|[\s/])(init|setup|bootstrap)([\s._-]|$)|rs\.initiate|--cluster\s+create`)
)

// isJob reports whether a service runs once, instead of being a node. That is certain if another
// service waits for it to complete. Otherwise it must have no ports, and either be named like a job
// or run a typical setup command against other services.
func (c *composition) isJob(s types.ServiceConfig) bool {
	for _, other := range c.project.Services {
		if other.DependsOn[s.Name].Condition == types.ServiceConditionCompletedSuccessfully {
			return true
		}
	}
	if len(targets(s)) > 0 || restartPolicy(s) == "always" || len(c.project.Services) == 1 || s.Name == c.clients {
		return false
	}
	if jobName.MatchString(s.Name) {
		return !c.isConnectedTo(s)
	}
	stem, _ := splitName(s.Name)
	for _, other := range c.project.Services {
		if otherStem, _ := splitName(other.Name); other.Name != s.Name && (otherStem == stem || slices.Contains(other.GetDependencies(), s.Name)) {
			return false
		}
	}
	return !c.whole && len(s.DependsOn) > 0 && s.HealthCheck == nil &&
		!slices.ContainsFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool { return v.Type == types.VolumeTypeVolume }) &&
		jobCommand.MatchString(strings.Join(slices.Concat(s.Entrypoint, s.Command), " "))
}

// isConnectedTo reports whether another service has this one as a host, as nodes have the one that
// bootstraps their cluster.
func (c *composition) isConnectedTo(s types.ServiceConfig) bool {
	for _, other := range c.project.Services {
		if other.Name != s.Name && c.connectsTo(group{services: []types.ServiceConfig{other}}, group{services: []types.ServiceConfig{s}}) {
			return true
		}
	}
	return false
}

// jobsBefore returns the jobs that services wait for, each after those that it waits for itself.
func (c *composition) jobsBefore(services []types.ServiceConfig) (jobs []types.ServiceConfig) {
	for _, s := range services {
		for _, name := range c.inOrder() {
			other := c.project.Services[name]
			if _, depends := s.DependsOn[name]; !depends || !c.isJob(other) {
				continue
			}
			for _, j := range append(c.jobsBefore([]types.ServiceConfig{other}), other) {
				if !slices.ContainsFunc(jobs, func(o types.ServiceConfig) bool { return o.Name == j.Name }) {
					jobs = append(jobs, j)
				}
			}
		}
	}
	return jobs
}

// findJobs finds the jobs of the running groups. If asked, that includes those that initialize the
// store: they depend on nothing but what runs, and have its image unless all services run.
func (c *composition) findJobs(store group, initializers bool) {
	for _, g := range c.running {
		for _, s := range c.jobsBefore(g.services) {
			if !c.runs(s.Name) {
				c.jobs = append(c.jobs, job{service: s})
			}
		}
	}
	for _, name := range c.inOrder() {
		s := c.project.Services[name]
		targetsStore := slices.ContainsFunc(s.GetDependencies(), store.has) || c.connectsTo(group{services: []types.ServiceConfig{s}}, store)
		if initializers && c.isJob(s) && !c.runs(name) && (c.whole || imageOf(s) == store.image && targetsStore) &&
			!slices.ContainsFunc(s.GetDependencies(), func(d string) bool { return !c.runs(d) }) {
			c.jobs = append(c.jobs, job{service: s, after: true})
		}
	}
}

// runs reports whether a service is a node or a job of the test.
func (c *composition) runs(name string) bool {
	return slices.ContainsFunc(c.jobs, func(j job) bool { return j.service.Name == name }) ||
		slices.ContainsFunc(c.running, func(g group) bool {
			return slices.ContainsFunc(g.services, func(s types.ServiceConfig) bool { return s.Name == name })
		})
}

// job converts a job to a role. A job with a health check is done when the check succeeds, unless a
// service waits for it to complete.
func (c *composition) job(s types.ServiceConfig) Role {
	r := c.service(s)
	r.Name, r.Nodes, r.Ready, r.Container.Healthy = s.Name, 1, Command{}, healthCheck(s)
	for _, other := range c.project.Services {
		if other.DependsOn[s.Name].Condition == types.ServiceConditionCompletedSuccessfully {
			r.Container.Healthy = nil
		}
	}
	return r
}

// initializers returns the jobs that run when the store's nodes have started. They are retried,
// since the nodes may not listen yet.
func (c *composition) initializers() (roles []Role) {
	for _, j := range c.jobs {
		if j.after {
			r := c.job(j.service)
			r.Container.Restart = true
			roles = append(roles, r)
		}
	}
	return roles
}
