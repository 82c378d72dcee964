package nodes

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/careless"
	"rift/harness/need"
	"rift/harness/sim/native"
)

// The ssh and Kubernetes back ends have their tests beside their machines.
func TestAStoreCannotChangeTheUsersFiles(t *testing.T) {
	for _, c := range []struct {
		name, cluster string // no cluster is the simulation
		compose       bool
		seesFiles     bool
	}{
		{name: "namespaces", cluster: "local", seesFiles: true},
		{name: "Docker", cluster: "docker"},
		{name: "Compose", cluster: "docker", compose: true, seesFiles: true},
		{name: "simulation"},
	} {
		for who, user := range map[string]int{"root": 0, "an ordinary user": nobody} {
			t.Run(c.name+" as "+who, func(t *testing.T) {
				credential := &syscall.Credential{Uid: uint32(user), Gid: uint32(user)}
				command, fault := []string{"run", "--cluster", c.cluster}, "kill"
				switch c.cluster {
				case "":
					need.Machine(t, native.Able(t.Context()))
					command = []string{"sim"}
				case "docker":
					need.Full(t)
					credential.Groups = []uint32{dockerGroup(t)}
				case "local":
					if user == 0 { // other users may lack /dev/fuse
						need.FUSE(t)
						fault = "power"
					}
				}
				e2e.NeedCluster(t)
				need.KernelAllows(t, "setpriv", "--reuid=65534", "unshare", "-rm", "true")

				store := careless.New(t, user)
				file := store.SystemFile()
				if c.compose {
					file = store.ComposeFile()
				}
				// Other users may not be able to read the build directory.
				if err := exec.Command("install", built.Program(t, "rift"), store.Project).Run(); err != nil {
					t.Fatal(err)
				}
				cmd := exec.CommandContext(t.Context(), filepath.Join(store.Project, "rift"), slices.Concat(command, store.Args(file, fault))...)
				cmd.Dir, cmd.Env = store.Project, []string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + store.Results, "HOME=" + store.Results}
				cmd.SysProcAttr = &syscall.SysProcAttr{Credential: credential}
				out, err := cmd.CombinedOutput()
				if cmd.ProcessState == nil {
					t.Fatal(err)
				}
				e2e.CheckKept(t, cmd.ProcessState.ExitCode(), string(out), "")
				store.CheckTried(c.seesFiles)
			})
		}
	}
}
