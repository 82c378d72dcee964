//go:build !linux

package disks

func isMounted(string) bool { return false }
