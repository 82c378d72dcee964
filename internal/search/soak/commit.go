package soak

import (
	"bytes"
	"context"
	"os/exec"
)

// commitIn returns the commit that is checked out in a directory, or "" if Git does not know. It
// ends in "-dirty" if tracked files have been edited.
func commitIn(ctx context.Context, dir string) string {
	git := func(args ...string) string {
		out, err := exec.CommandContext(ctx, "git", append([]string{"--no-optional-locks", "-C", dir}, args...)...).Output()
		if err != nil {
			return ""
		}
		return string(bytes.TrimSpace(out))
	}
	commit := git("rev-parse", "--short=12", "HEAD")
	if commit != "" && git("status", "--porcelain", "--untracked-files=no") != "" {
		commit += "-dirty"
	}
	return commit
}
