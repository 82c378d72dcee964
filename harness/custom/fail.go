package custom

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/ops"
	"rift/internal/systemfile"
)

// failPatterns compiles the file's field fail for the drivers that do not read the file themselves.
func failPatterns(f systemfile.File) (patterns []*regexp.Regexp, err error) {
	if f.Client.Redis == nil && f.Client.Etcd == nil {
		return nil, nil
	}
	for _, text := range f.Client.Fail {
		p, err := regexp.Compile(text)
		if err != nil {
			return nil, fmt.Errorf("%s: fail: %w", f.Path, err)
		}
		patterns = append(patterns, p)
	}
	return patterns, nil
}

// failClient takes errors that match a pattern for certain failures.
type failClient struct {
	harness.Client
	patterns []*regexp.Regexp
}

// Invoke executes one operation.
func (c failClient) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	value, err := c.Client.Invoke(ctx, op)
	if err != nil && slices.ContainsFunc(c.patterns, func(p *regexp.Regexp) bool { return p.MatchString(err.Error()) }) {
		err = ops.ChangedNothing(err)
	}
	return value, err
}
