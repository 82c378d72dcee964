package riftcmd

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
)

func TestASystemThatIsNotInstalledComesFromItsPackage(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PATH", "")
	for args, want := range map[string]string{
		"etcd":                            "etcd.yaml",
		"--system redis --cluster docker": "redis.yaml",
		"etcd --bin ./etcd":               "etcd",
		"etcd --cluster local":            "etcd",
		"postgres":                        "postgres",
		"":                                "node",
	} {
		c := new(cobra.Command)
		c.SetErr(io.Discard)
		name := c.Flags().String("system", "node", "")
		c.Flags().String("cluster", "auto", "")
		c.Flags().String("bin", "", "")
		if err := c.ParseFlags(strings.Fields(args)); err != nil {
			t.Fatal(err)
		}
		if err := command.TakeSystem(c, name); err != nil || *name != want {
			t.Errorf("%s: the system is %s, want %s: %v", args, *name, want, err)
		}
	}
}
