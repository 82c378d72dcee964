// Package userns finds out why this process may not use user namespaces, and what would allow them.
package userns

import (
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"

	"rift/internal/base/cli/shell"
	"rift/internal/base/host/remedy"
)

// Remedy returns what would allow user namespaces, once the kernel has refused to create one or to
// mount in it. It returns the zero value if no known setting forbids them.
func Remedy() remedy.Remedy {
	program, _ := os.Executable() // it works wherever /proc can be read
	return process{proc: os.DirFS("/proc"), program: program, root: os.Geteuid() == 0, contained: remedy.InContainer(), inPod: remedy.InPod()}.remedy()
}

// Unconfine is the advice if [Remedy] has none.
const Unconfine = "remove what confines this process, such as a chroot, a seccomp filter or an AppArmor profile"

// A process is what decides about its user namespaces.
type process struct {
	proc      fs.FS
	program   string
	root      bool
	contained bool
	inPod     bool
}

const (
	restricted       = "sys/kernel/apparmor_restrict_unprivileged_userns" // from Ubuntu 24.04 on
	containerProfile = "rift-container"
)

func (p process) remedy() remedy.Remedy {
	switch {
	case p.has("sys/user/max_user_namespaces", "0"):
		return sysctl("user.max_user_namespaces=10000")
	case p.contained:
		return p.containerRemedy()
	case p.root:
	case p.has("sys/kernel/unprivileged_userns_clone", "0"):
		return sysctl("kernel.unprivileged_userns_clone=1")
	case p.has(restricted, "1") && p.has("self/attr/apparmor/current", "unconfined"):
		return appArmor(p.program)
	}
	return remedy.Remedy{}
}

// containerRemedy lifts only those restrictions that the container has.
func (p process) containerRemedy() (r remedy.Remedy) {
	var options, fields []string
	if status, _ := fs.ReadFile(p.proc, "self/status"); strings.Contains(string(status), "\nSeccomp:\t2") { // it is readable
		options, fields = append(options, "seccomp=unconfined"), append(fields, "seccompProfile: {type: Unconfined}")
	}
	switch profile, _ := fs.ReadFile(p.proc, "self/attr/apparmor/current"); { // it is missing without AppArmor
	case strings.HasPrefix(string(profile), containerProfile):
	case p.has(restricted, "1"): // it applies to an unconfined container too
		options = append(options, "apparmor="+containerProfile)
		fields = append(fields, "appArmorProfile: {type: Localhost, localhostProfile: "+containerProfile+"}")
		r = remedy.Remedy{Text: ", after adding that AppArmor profile on the host", Command: addProfile(containerProfile, "")}
	case strings.Contains(string(profile), "(enforce)"):
		options, fields = append(options, "apparmor=unconfined"), append(fields, "appArmorProfile: {type: Unconfined}")
	}
	if len(options) > 0 && p.inPod {
		r.Text = "add " + strings.Join(fields, " and ") + " to the pod's securityContext" + r.Text
	} else if len(options) > 0 {
		r.Text = "start the container with --security-opt " + strings.Join(options, " --security-opt ") + r.Text
	}
	return r
}

func (p process) has(file, value string) bool {
	content, err := fs.ReadFile(p.proc, file)
	return err == nil && strings.TrimSpace(string(content)) == value
}

func sysctl(setting string) remedy.Remedy {
	return remedy.Remedy{Text: "allow user namespaces", Command: "echo " + setting + " | sudo tee -a /etc/sysctl.d/90-rift.conf && sudo sysctl -p /etc/sysctl.d/90-rift.conf"}
}

var (
	notInName = regexp.MustCompile(`[^A-Za-z0-9_]+`)
	special   = regexp.MustCompile(`[][*?{}^"\\@]`) // in AppArmor's patterns
)

// appArmor returns the remedy for Ubuntu, where only a program whose profile allows it may use user
// namespaces. The profile is named for the program's path, so each copy of Rift can have one.
func appArmor(program string) remedy.Remedy {
	name := "rift" + notInName.ReplaceAllString(strings.TrimSuffix(program, "/rift"), "-")
	pattern := special.ReplaceAllStringFunc(program, func(c string) string { return fmt.Sprintf(`\%03o`, c[0]) })
	return remedy.Remedy{Text: "add an AppArmor profile that allows user namespaces for Rift", Command: addProfile(name, pattern)}
}

// addProfile returns the command that installs a profile for the programs that match a pattern.
// Without one, the profile applies only where it is named.
func addProfile(name, pattern string) string {
	head := name
	if pattern != "" {
		head += ` "` + pattern + `"`
	}
	profile := fmt.Sprintf(`abi <abi/4.0>, profile %s flags=(unconfined) { userns, }`, head)
	return fmt.Sprintf(`printf '%%s\n' %s | sudo tee %s && sudo apparmor_parser -r %[2]s`, shell.Quote(profile), "/etc/apparmor.d/"+name)
}
