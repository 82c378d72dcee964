// Package soaks tests soaks and searches of stores.
package soaks

import (
	"os"
	"testing"

	"rift/cmd/internal/e2e"
)

func TestMain(m *testing.M) { os.Exit(e2e.Main(m)) }
