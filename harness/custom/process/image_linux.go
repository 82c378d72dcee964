package process

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"rift/internal/base/host/userns"
)

// A client that runs in an image begins as this program under another name, in a mount namespace of
// its own. It builds its root directory there, and then becomes the client. It keeps this machine's
// network, so faults treat it like any other client.

// launcherName is the os.Args[0] of that process. The image and the client's command follow.
const launcherName = "rift-client"

// scratch is where it mounts its memory: a directory that always exists, and that it does not need.
const scratch = "/sys"

func init() {
	if len(os.Args) > 2 && os.Args[0] == launcherName {
		fmt.Fprintln(os.Stderr, "rift: run the client in its image:", becomeClient(os.Args[1], os.Args[2:]))
		os.Exit(1)
	}
}

// enterImage changes a command so that it runs in an unpacked image.
func enterImage(cmd *exec.Cmd, image string) error {
	cmd.Path, cmd.Args = "/proc/self/exe", append([]string{launcherName, image}, cmd.Args...)
	if cmd.SysProcAttr.Cloneflags = unix.CLONE_NEWNS; os.Geteuid() != 0 {
		cmd.SysProcAttr.Cloneflags |= unix.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	return nil
}

// becomeClient executes a command in an image. It returns only if that fails.
func becomeClient(image string, args []string) error {
	env, unread := os.ReadFile("/proc/self/environ") // other initializers may have changed os.Environ
	home, err := os.Getwd()
	if err = cmp.Or(err, unread); err != nil {
		return err
	}
	root, err := mountImage(image)
	if err != nil {
		return fmt.Errorf("%w; %s", err, cmp.Or(userns.Remedy().String(), "it needs Linux 5.11, and permission for user namespaces"))
	}
	shown := []string{"/dev", "/proc", home}
	for _, arg := range args { // a replay may have the client's files in its run directory
		if _, err := os.Stat(root + arg); filepath.IsAbs(arg) && err != nil {
			shown = append(shown, arg)
		}
	}
	for _, path := range shown {
		if err := show(root, path); err != nil {
			return fmt.Errorf("mount %s: %w", path, err)
		}
	}
	if err := cmp.Or(unix.Chroot(root), os.Chdir(home)); err != nil {
		return err
	}
	program, err := exec.LookPath(args[0])
	if err != nil {
		return err
	}
	return unix.Exec(program, args, strings.FieldsFunc(string(env), func(r rune) bool { return r == 0 }))
}

// mountImage mounts an image so that all changes go to memory, and returns where.
func mountImage(image string) (root string, err error) {
	root = scratch + "/root"
	if err := cmp.Or(unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""), unix.Mount("rift", scratch, "tmpfs", 0, "")); err != nil {
		return "", fmt.Errorf("mount a tmpfs: %w", err)
	}
	for _, dir := range []string{root, scratch + "/upper", scratch + "/work"} {
		err = cmp.Or(err, os.Mkdir(dir, 0o755))
	}
	// The options cannot quote a comma or a colon in the image's path.
	if err = cmp.Or(err, os.Symlink(image, scratch+"/lower")); err == nil {
		err = unix.Mount("rift", root, "overlay", 0, fmt.Sprintf("lowerdir=%s/lower,upperdir=%[1]s/upper,workdir=%[1]s/work", scratch))
	}
	if err != nil {
		return "", fmt.Errorf("mount the image: %w", err)
	}
	return root, nil
}

// show mounts a file or directory of this machine at the same path below a root, if there is one.
func show(root, path string) error {
	info, err := os.Stat(path)
	if err != nil || path == "/" {
		return nil
	}
	inside, err := os.OpenRoot(root) // no link of the image may lead a change out of it
	if err != nil {
		return err
	}
	defer inside.Close()
	if _, missing := inside.Stat("." + path); missing != nil && info.IsDir() {
		err = inside.MkdirAll("."+path, 0o755)
	} else if missing != nil {
		err = cmp.Or(inside.MkdirAll("."+filepath.Dir(path), 0o755), inside.WriteFile("."+path, nil, 0o644))
	}
	if err != nil {
		return err
	}
	return unix.Mount(path, root+path, "", unix.MS_BIND|unix.MS_REC, "")
}
