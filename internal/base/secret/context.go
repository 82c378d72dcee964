package secret

import "context"

type redactorKey struct{}

// NewContext returns a context whose work must not store what a Redactor masks.
func NewContext(ctx context.Context, r *Redactor) context.Context {
	return context.WithValue(ctx, redactorKey{}, r)
}

// FromContext returns the Redactor of a context, or nil.
func FromContext(ctx context.Context) *Redactor {
	r, _ := ctx.Value(redactorKey{}).(*Redactor)
	return r
}
