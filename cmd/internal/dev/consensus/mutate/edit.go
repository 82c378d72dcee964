package mutate

import (
	"cmp"
	"go/ast"
	"go/token"
	"slices"
)

// An edit replaces a part of the source, which is usually empty.
type edit struct {
	from, to token.Pos
	text     string
	order    int // among the edits at the same position
}

// wrap puts text around a node. An earlier call's text goes outside that of a later one.
func (r *rewriter) wrap(n ast.Node, before, after string) {
	order := len(r.edits) + 1
	r.edits = append(r.edits, edit{n.Pos(), n.Pos(), before, order}, edit{n.End(), n.End(), after, -order})
}

// replaceOperator replaces the operator of an expression.
func (r *rewriter) replaceOperator(e *ast.BinaryExpr, text string) {
	r.edits = append(r.edits, edit{e.OpPos, e.OpPos + token.Pos(len(e.Op.String())), text, 0})
}

// apply returns the source with all edits.
func (r *rewriter) apply() (out []byte) {
	slices.SortFunc(r.edits, func(a, b edit) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.order, b.order)) })
	done := 0
	for _, e := range r.edits {
		out = append(append(out, r.source[done:r.file.Offset(e.from)]...), e.text...)
		done = r.file.Offset(e.to)
	}
	return append(out, r.source[done:]...)
}
