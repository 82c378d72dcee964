package runspec

import (
	"time"

	"golang.org/x/sys/unix"
)

// birthTime returns when a file was created, if its file system records that.
func birthTime(path string) (_ time.Time, known bool) {
	var st unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &st)
	return time.Unix(st.Btime.Sec, int64(st.Btime.Nsec)), err == nil && st.Mask&unix.STATX_BTIME != 0 && st.Btime.Sec != 0
}
