package debian

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// apt-get gets one package after the other, so several run at once, each for many packages:
	// it takes a second of computing to start
	maxDownloads = 4
	packagesEach = 20
	// how long a package is kept that no new image has used
	keepArchives = 30 * 24 * time.Hour
)

// download fetches the packages that are not cached, and returns the cache directory.
func download(ctx context.Context, all []archive, show *progress) (string, error) {
	kept, err := archiveFolder()
	if err != nil {
		return "", err
	}
	removeOldArchives(kept)
	var missing []archive
	var size int64
	for _, a := range all {
		path := filepath.Join(kept, a.file)
		if f, err := os.Stat(path); err == nil && f.Size() == a.size {
			if err := os.Chtimes(path, time.Time{}, time.Now()); err != nil {
				return "", err
			}
			continue
		}
		missing, size = append(missing, a), size+a.size
	}
	if len(missing) == 0 {
		return kept, nil
	}
	// Other runs share the cache, so only complete files may appear in it.
	partial, err := os.MkdirTemp(kept, "partial-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(partial)
	defer show.every(func() string {
		return fmt.Sprintf("downloading, %d of %d MB", folderSize(partial)/1e6, size/1e6)
	})()
	if err := fetch(ctx, partial, missing); err != nil {
		return "", err
	}
	for _, a := range missing {
		if err := os.Rename(filepath.Join(partial, a.file), filepath.Join(kept, a.file)); err != nil {
			return "", err
		}
	}
	return kept, nil
}

// fetch downloads packages into a directory. apt-get verifies them.
func fetch(ctx context.Context, dir string, all []archive) error {
	group, ctx := errgroup.WithContext(ctx)
	downloads := min(maxDownloads, (len(all)+packagesEach-1)/packagesEach)
	for i := range downloads {
		args := []string{"-qq", "-o", "APT::Sandbox::User=root", "download"}
		for k := i; k < len(all); k += downloads {
			args = append(args, all[k].request())
		}
		group.Go(func() error {
			_, err := apt(ctx, dir, args...)
			if err != nil && strings.Contains(err.Error(), "404 ") {
				return fmt.Errorf("%w; this machine's package lists are out of date: run apt-get update", err)
			}
			return err
		})
	}
	return group.Wait()
}

// archiveFolder returns the package cache directory.
func archiveFolder() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	dir := filepath.Join(cache, "rift", "debian")
	return dir, os.MkdirAll(dir, 0o755)
}

// removeOldArchives removes the packages that were not used for long. What cannot be removed stays.
func removeOldArchives(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if f, err := e.Info(); err == nil && time.Since(f.ModTime()) > keepArchives {
			os.RemoveAll(filepath.Join(dir, e.Name()))
		}
	}
}

func folderSize(dir string) (size int64) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if f, err := e.Info(); err == nil {
			size += f.Size()
		}
	}
	return size
}
