package userns

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

func TestTheRemedyFitsTheCause(t *testing.T) {
	const (
		limit    = "sys/user/max_user_namespaces"
		debian   = "sys/kernel/unprivileged_userns_clone"
		ubuntu   = "sys/kernel/apparmor_restrict_unprivileged_userns"
		profile  = "self/attr/apparmor/current"
		status   = "self/status"
		filtered = "Name:\trift\nSeccomp:\t2"
		nothing  = ""
		appArmor = `profile rift-usr-bin "/usr/bin/rift" flags=(unconfined) { userns, }`
	)
	type files = map[string]string
	for name, c := range map[string]struct {
		files                  files
		root, contained, inPod bool
		want                   string
	}{
		"no restriction":        {files: files{limit: "100", debian: "1", ubuntu: "0", profile: "unconfined"}, want: nothing},
		"a limit":               {files: files{limit: "0"}, root: true, want: "user.max_user_namespaces=10000"},
		"Debian's switch":       {files: files{debian: "0"}, want: "kernel.unprivileged_userns_clone=1"},
		"Ubuntu":                {files: files{ubuntu: "1", profile: "unconfined"}, want: appArmor},
		"Ubuntu, as root":       {files: files{ubuntu: "1", profile: "unconfined"}, root: true, want: nothing},
		"Ubuntu with a profile": {files: files{ubuntu: "1", profile: "rift-usr-bin (unconfined)"}, want: nothing},
		"a container on Ubuntu": {files: files{ubuntu: "1", profile: "unconfined"}, contained: true, want: "apparmor=rift-container"},
		"a default container":   {files: files{status: filtered, profile: "docker-default (enforce)"}, contained: true, want: "seccomp=unconfined --security-opt apparmor=unconfined"},
		"a dev container":       {files: files{profile: "docker-default (enforce)"}, contained: true, want: "with --security-opt apparmor=unconfined"},
		"a pod":                 {files: files{status: filtered}, contained: true, inPod: true, want: "add seccompProfile: {type: Unconfined} to"},
		"an open container":     {contained: true, want: nothing},
	} {
		proc := make(fstest.MapFS)
		for file, value := range c.files {
			proc[file] = &fstest.MapFile{Data: []byte(value + "\n")}
		}
		r := process{proc, "/usr/bin/rift", c.root, c.contained, c.inPod}.remedy()
		if got := r.Text + r.Command; !strings.Contains(got, c.want) || (got == nothing) != (c.want == nothing) {
			t.Errorf("%s: got %+v, want %q", name, r, c.want)
		}
	}
}

// The command runs with a sudo that only records its arguments and its input.
func TestTheProfileSurvivesTheShell(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "sudo"), []byte("#!/bin/sh\necho \"$@\"\ncat\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-c", appArmor(`/home/o'hara/my $work [1]/rift`).Command)
	cmd.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
	const want = `tee /etc/apparmor.d/rift-home-o-hara-my-work-1-
abi <abi/4.0>, profile rift-home-o-hara-my-work-1- "/home/o'hara/my $work \1331\135/rift" flags=(unconfined) { userns, }
apparmor_parser -r /etc/apparmor.d/rift-home-o-hara-my-work-1-
`
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != want {
		t.Errorf("%v: got\n%swant\n%s", err, out, want)
	}
}
