package mutate

import (
	"fmt"
	"go/ast"
	"go/token"
)

// shifted names the function of the package mutant that replaces each comparison.
var shifted = map[token.Token]string{token.LSS: "Less", token.LEQ: "AtMost", token.GTR: "Greater", token.GEQ: "AtLeast"}

// visit adds the mutants of a node, and reports whether its children may have more.
func (r *rewriter) visit(node ast.Node) bool {
	if s, ok := node.(ast.Stmt); ok && onlyReports(s) {
		return false
	}
	switch n := node.(type) {
	case *ast.GenDecl:
		return n.Tok == token.VAR // constants cannot call a switch
	case *ast.BlockStmt:
		r.statements(n.List)
	case *ast.CaseClause:
		r.statements(n.Body)
	case *ast.CommClause:
		r.statements(n.Body)
	case *ast.IfStmt:
		r.guard(n)
	case *ast.SwitchStmt:
		for _, clause := range n.Body.List {
			if conditions := clause.(*ast.CaseClause).List; n.Tag == nil && len(conditions) == 1 {
				r.negate(conditions[0])
			}
		}
	case *ast.BinaryExpr:
		r.binary(n)
	}
	return true
}

func (r *rewriter) negate(condition ast.Expr) {
	if !checksError(condition) {
		r.wrap(condition, r.add(Negate, condition)+".Negate(", ")")
	}
}

// force adds a mutant in which a condition always has a value.
func (r *rewriter) force(condition ast.Expr, value bool) {
	if !checksError(condition) {
		r.wrap(condition, r.add(DropCondition, condition)+".Force(", fmt.Sprintf(", %t)", value))
	}
}

// guard mutates an if statement. Without its condition, an early exit is never taken, and any other
// body always runs.
func (r *rewriter) guard(s *ast.IfStmt) {
	r.negate(s.Cond)
	if s.Else == nil {
		r.force(s.Cond, !exits(s.Body))
	}
}

// exits reports whether a block ends with a jump.
func exits(b *ast.BlockStmt) bool {
	if len(b.List) > 0 {
		switch b.List[len(b.List)-1].(type) {
		case *ast.ReturnStmt, *ast.BranchStmt:
			return true
		}
	}
	return false
}

func (r *rewriter) binary(e *ast.BinaryExpr) {
	if function, ok := shifted[e.Op]; ok {
		r.wrap(e, fmt.Sprintf("mutant.%s(&%s, ", function, r.add(Shift, e)), ")")
		r.replaceOperator(e, ",")
	}
	if e.Op == token.LAND || e.Op == token.LOR {
		for _, operand := range []ast.Expr{e.X, e.Y} {
			if chain, ok := operand.(*ast.BinaryExpr); !ok || chain.Op != e.Op {
				r.force(operand, e.Op == token.LAND)
			}
		}
	}
}

func (r *rewriter) statements(list []ast.Stmt) {
	for i, s := range list {
		if i+1 < len(list) && isCall(s) && isCall(list[i+1]) {
			r.swap(s, list[i+1])
		}
		if isCall(s) || isAssignment(s) {
			r.wrap(s, "if !"+r.add(DropStatement, s)+".On() { ", " }")
		}
	}
}

// swap puts a copy of the second call before the first. The directive restores the line number.
func (r *rewriter) swap(first, second ast.Stmt) {
	name := r.add(Swap, &ast.BlockStmt{Lbrace: first.Pos(), Rbrace: second.End() - 1})
	r.wrap(first, fmt.Sprintf("if %s.On() { %s }; /*line :%d:1*/", name, r.text(second), r.file.Line(first.Pos())), "")
	r.wrap(second, "if !"+name+".On() { ", " }")
}

// isCall reports whether a statement is a call that may be dropped or moved. That includes a call
// with the check of its error.
func isCall(s ast.Stmt) bool {
	var e ast.Expr
	switch s := s.(type) {
	case *ast.ExprStmt:
		e = s.X
	case *ast.IfStmt:
		if init, ok := s.Init.(*ast.AssignStmt); ok && s.Else == nil && checksError(s.Cond) {
			e = init.Rhs[0]
		}
	}
	call, ok := e.(*ast.CallExpr)
	return ok && !locks(call) && !onlyReports(s)
}

func isAssignment(s ast.Stmt) bool {
	assignment, ok := s.(*ast.AssignStmt)
	_, counts := s.(*ast.IncDecStmt)
	return counts || ok && assignment.Tok != token.DEFINE
}
