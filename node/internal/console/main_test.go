package console_test

import (
	"os"
	"testing"

	"rift/internal/browsertest"
)

func TestMain(m *testing.M) { os.Exit(browsertest.Main(m)) }
