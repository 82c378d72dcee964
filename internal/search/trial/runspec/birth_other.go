//go:build !linux

package runspec

import "time"

// birthTime knows no time: on macOS, unpacking an archive can set it.
func birthTime(string) (_ time.Time, known bool) { return time.Time{}, false }
