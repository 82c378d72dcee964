package history

import (
	"fmt"
	"time"
)

// Pace says how long a system gets to recover between generated faults. It is AutoPace, or a
// duration such as "10s". With the zero value or "0s", faults come exactly as planned.
type Pace string

// AutoPace gives a system as long as it is seen to need.
const AutoPace Pace = "auto"

// Check returns an error if the pace is invalid.
func (p Pace) Check() error {
	if d, err := time.ParseDuration(string(p)); p != "" && p != AutoPace && (err != nil || d < 0) {
		return fmt.Errorf("invalid pace %q: must be %s, or a duration such as 10s", string(p), AutoPace)
	}
	return nil
}

// Fixed returns the duration that the pace names, or 0 if it names none.
func (p Pace) Fixed() time.Duration {
	d, _ := time.ParseDuration(string(p))
	return d
}
