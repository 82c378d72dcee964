package changes

import (
	"strings"
	"testing"
	"time"

	"rift/checker/internal/checkertest"
	"rift/checker/verdict"
)

// TestScenarios checks a history for each anomaly, and a near miss.
func TestScenarios(t *testing.T) {
	checkertest.Scenarios(t, map[string]func(name string) verdict.Checker{
		"changes": func(name string) verdict.Checker {
			if strings.Contains(name, "lease") {
				return Changes{LeaseBound: 5 * time.Second}
			}
			return Changes{}
		},
	})
}
