package mutate

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
)

// These rules leave out the code whose mutants would say nothing about a search.

var (
	describing = regexp.MustCompile(`^(String|GoString|Stats|[dD]escribe\w*|\w*Stats|emit\w*|log[A-Z]\w*)$`)
	reporting  = regexp.MustCompile(`(?i)(^|\.)(log|\w*logger(\(\))?|metrics|\w*saturation)\.\w+$|` +
		`(^|\.)(trace\w*|observe|\w*Stats)$`)
	measuring = regexp.MustCompile(`^labels$|Stats\.|\.Logger$`)
	stopping  = regexp.MustCompile(`^panic$|\.(Panic|Fatal)f?$`)
	locking   = regexp.MustCompile(`\.R?(Lock|Unlock)$`)
	errorName = regexp.MustCompile(`^(err\w*|\w*Err)$`)
)

// describes reports whether a function only formats or measures.
func describes(f *ast.FuncDecl) bool { return describing.MatchString(f.Name.Name) }

// onlyReports reports whether a statement does nothing but log, measure or panic. Negating an
// assertion fails at once, and dropping one changes nothing.
func onlyReports(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.ExprStmt:
		call, ok := s.X.(*ast.CallExpr)
		return ok && (calls(call, reporting) || calls(call, stopping))
	case *ast.AssignStmt:
		return s.Tok != token.DEFINE && measuring.MatchString(types.ExprString(s.Lhs[0]))
	case *ast.IncDecStmt:
		return measuring.MatchString(types.ExprString(s.X))
	case *ast.DeferStmt:
		return calls(s.Call, reporting)
	case *ast.BlockStmt:
		return !slices.ContainsFunc(s.List, func(s ast.Stmt) bool { return !onlyReports(s) })
	case *ast.IfStmt:
		return (s.Init == nil || !checksError(s.Cond)) && onlyReports(s.Body) && (s.Else == nil || onlyReports(s.Else))
	}
	return false
}

// locks reports whether a call locks or unlocks. Without one of a pair, the program fails as
// soon as it gets there.
func locks(call *ast.CallExpr) bool { return calls(call, locking) }

func calls(call *ast.CallExpr, name *regexp.Regexp) bool {
	_, literal := call.Fun.(*ast.FuncLit)
	return !literal && name.MatchString(types.ExprString(call.Fun))
}

// checksError reports whether a condition only compares an error with nil.
func checksError(condition ast.Expr) bool {
	e, ok := condition.(*ast.BinaryExpr)
	return ok && (e.Op == token.NEQ || e.Op == token.EQL) && errorName.MatchString(types.ExprString(e.X)) && types.ExprString(e.Y) == "nil"
}
