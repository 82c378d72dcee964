package custom

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/docker/docker/api/types/image"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/base/cli/usage"
	"rift/internal/base/container/containerspec"
	"rift/internal/systemfile"
)

// compose adds the settings that only Compose files have to l: fixed addresses and jobs.
func (s *System) compose(l *harness.Launch, n harness.Node, all []harness.Node, t history.Test) (err error) {
	role := s.role(n, t)
	l.Addresses = s.addresses(all, t)
	if l.Before, err = s.jobs(role.Before, l.Addresses, t); err != nil {
		return err
	}
	if alike := s.ofRole(role.Name, all, t); alike[len(alike)-1].Name == n.Name {
		l.After, err = s.jobs(role.After, l.Addresses, t)
	}
	return err
}

// addresses maps the file's fixed addresses to those of the nodes; nil if it has none.
func (s *System) addresses(all []harness.Node, t history.Test) (m containerspec.AddressMap) {
	const bits = 24 // of a run's subnet
	for _, fixed := range s.file.FixedIPs {
		alike := s.ofRole(fixed.Role, all, t)
		if fixed.Index >= len(alike) {
			continue
		}
		if m == nil {
			m = make(containerspec.AddressMap)
		}
		ip := alike[fixed.Index].IP
		if m[fixed.IP] = ip.String(); fixed.Subnet != "" {
			m[fixed.Subnet] = netip.PrefixFrom(ip, bits).Masked().String()
		}
	}
	return m
}

// jobs returns the launches of jobs.
func (s *System) jobs(roles []systemfile.Role, addresses containerspec.AddressMap, t history.Test) (jobs []host.Job, err error) {
	for _, r := range roles {
		env := make(map[string]string)
		for name, value := range r.Env {
			if env[name], err = systemfile.Expand(value, nil); err != nil {
				return nil, fmt.Errorf("%s: env %s: %w", r.Name, name, err)
			}
		}
		l, err := s.launch(r, r.Run, env, t)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", r.Name, err)
		}
		l.Addresses = addresses
		jobs = append(jobs, host.Job{Name: r.Name, Launch: l})
	}
	return jobs, nil
}

// containerOptions returns the options of a role's containers, with the files of all mounts.
func containerOptions(r systemfile.Role) (o containerspec.Options, err error) {
	o = r.Container
	o.Mounts = slices.Clone(o.Mounts)
	for i, m := range o.Mounts {
		if m.Source == "" {
			continue
		}
		if o.Mounts[i].Files, err = containerspec.ReadFiles(m.Source); err != nil {
			return o, fmt.Errorf("%s is a copy of %s, which is too large to store with a run: %w", m.Target, m.Source, err)
		}
	}
	return o, nil
}

// learn completes the system file from the images: where each came from, and the ports that a
// Compose file omits.
func (s *System) learn(images map[string]image.InspectResponse) (err error) {
	f := s.file
	f.EachContainer(func(r *systemfile.Role) {
		seen := images[r.ImageName()]
		if r.Image != "" && len(seen.RepoDigests) > 0 {
			r.Pin = seen.RepoDigests[0]
		}
		if r.Ports.Client != 0 || seen.ID == "" {
			return
		}
		ports := exposed(seen)
		switch store := r.Name == f.Clients && f.Templates != systemfile.InImages; {
		case len(ports) == 1 && (store || !setsPorts(*r)):
			if r.Ports = (systemfile.Ports{Client: ports[0], Peer: ports[0]}); r.Address == "$IP:0" {
				r.Address = fmt.Sprint("$IP:", ports[0])
			}
		case store:
			err = usage.Errorf("%s: port is required: the service lists no port, and its image exposes %v; add the client port, such as port: 8080", f.Path, ports)
		}
	})
	if err != nil {
		return err
	}
	if f.ClientPorts() == s.file.ClientPorts() {
		s.file = f
		return nil
	}
	return s.use(f)
}

// exposed returns the TCP ports that an image exposes.
func exposed(seen image.InspectResponse) (ports []uint16) {
	if seen.Config == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(seen.Config.ExposedPorts)) {
		if port, err := strconv.ParseUint(strings.TrimSuffix(name, "/tcp"), 10, 16); err == nil {
			ports = append(ports, uint16(port))
		}
	}
	return ports
}

var portSetting = regexp.MustCompile(`(?i)port\b|port_|listen|addr|bind|sentinel|socket|\s-p\s`)

// setsPorts reports whether a role may configure its server to listen on a port that its image does
// not expose, as Kafka's controllers do. Waiting for the image's port would then never end.
func setsPorts(r systemfile.Role) bool {
	words := slices.Concat([]string{r.Entrypoint}, r.Run.Args, slices.Collect(maps.Keys(r.Env)))
	for _, m := range r.Container.Mounts {
		for _, f := range m.Files {
			words = append(words, string(f.Content))
		}
	}
	return portSetting.MatchString(strings.Join(words, " "))
}
