package render

import (
	"strings"
	"testing"
)

func TestPrinterEscapesCommandsToCIRunners(t *testing.T) {
	var out strings.Builder
	p := NewPrinter(&out)
	p.Line("  %s", "::error::a ##[error]b")
	p.Rows([][]string{{"::error::c", "##[error]d"}})
	if got := out.String(); strings.Contains(got, "::error") || strings.Contains(got, "##[") || strings.Count(got, "error") != 4 {
		t.Error(got)
	}
}
