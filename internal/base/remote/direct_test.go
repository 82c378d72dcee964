package remote

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"testing"
)

var (
	keepDirectly = NewFunc("test.direct.keep", func(ctx context.Context, text string) (Ref[*string], error) {
		if text == "" {
			return Ref[*string]{}, fs.ErrNotExist
		}
		return Keep(ctx, &text, nil), nil
	})
	getDirectly = NewGetter("test.direct.get", func(text *string) (string, error) { return *text, nil })
)

func TestDirect(t *testing.T) {
	m := Direct("the other side", NewServer().Handle)
	ref, err := keepDirectly.Call(t.Context(), m, "kept")
	if got, failed := getDirectly.Get(ref); got != "kept" || err != nil || failed != nil {
		t.Errorf("got %q, %v, %v", got, err, failed)
	}
	if err := ref.Close(); err != nil {
		t.Error(err)
	}
	if _, err := getDirectly.Get(ref); err == nil {
		t.Error("a closed value can still be used")
	}
	if _, err := keepDirectly.Call(t.Context(), m, ""); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), "the other side") {
		t.Errorf("got %v", err)
	}
}
