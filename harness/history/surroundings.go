package history

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Surroundings are what differs between the runs of a command besides its schedule. With the zero
// value, it begins at its test's date in UTC, and sees everything in the usual order.
type Surroundings struct {
	// how long after the test's date the run begins
	Later Duration `json:"later,omitzero"`
	// if not 0, it begins so that midnight follows its reading of the clock with this number
	Midnight int `json:"midnight,omitempty"`
	// the value of TZ
	Zone string `json:"zone,omitempty"`
	// if not 0, the seed for the order of the names in a directory
	Directories int64 `json:"directories,omitempty"`
	// if not 0, the seed for the order of the tests
	Tests int64 `json:"tests,omitempty"`
	// a socket that asks for any port gets the one that has last become free
	Ports bool `json:"ports,omitempty"`
}

// String returns the surroundings in a form that [ParseSurroundings] accepts.
func (s Surroundings) String() string {
	var parts []string
	add := func(isSet bool, name string, value any) {
		if isSet {
			parts = append(parts, fmt.Sprint(name, "=", value))
		}
	}
	add(s.Later != 0, "later", time.Duration(s.Later))
	add(s.Midnight != 0, "midnight", s.Midnight)
	add(s.Zone != "", "zone", s.Zone)
	add(s.Directories != 0, "directories", s.Directories)
	add(s.Tests != 0, "tests", s.Tests)
	add(s.Ports, "ports", s.Ports)
	return strings.Join(parts, ",")
}

// ParseSurroundings parses a list such as "later=5h,zone=Asia/Kolkata".
func ParseSurroundings(text string) (s Surroundings, err error) {
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		switch name, value, _ := strings.Cut(part, "="); name {
		case "later":
			err = s.Later.UnmarshalText([]byte(value))
		case "midnight":
			s.Midnight, err = strconv.Atoi(value)
		case "zone":
			s.Zone = value
		case "directories":
			s.Directories, err = strconv.ParseInt(value, 10, 64)
		case "tests":
			s.Tests, err = strconv.ParseInt(value, 10, 64)
		case "ports":
			s.Ports, err = strconv.ParseBool(value)
		default:
			err = errors.ErrUnsupported
		}
		if err != nil || s.Midnight < 0 || s.Later < 0 {
			return s, fmt.Errorf("invalid %q: must be like later=5h, midnight=3, zone=Asia/Kolkata, directories=1, tests=1 or ports=true", part)
		}
	}
	return s, nil
}

// Fewer returns the surroundings that lack one part of s, in the order of its fields.
func (s Surroundings) Fewer() (fewer []Surroundings) {
	for _, drop := range []func(*Surroundings){
		func(s *Surroundings) { s.Later = 0 }, func(s *Surroundings) { s.Midnight = 0 }, func(s *Surroundings) { s.Zone = "" },
		func(s *Surroundings) { s.Directories = 0 }, func(s *Surroundings) { s.Tests = 0 }, func(s *Surroundings) { s.Ports = false },
	} {
		other := s
		if drop(&other); other != s {
			fewer = append(fewer, other)
		}
	}
	return fewer
}
