package kubectl

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"rift/internal/base/sched"
)

// List is the response to a request for several objects.
type List[T any] struct {
	Metadata struct{ ResourceVersion string }
	Items    []T
}

// resource is a type that embeds Metadata.
type resource interface{ uid() string }

// Watch calls update with all objects at a path, and again after each change, until the context
// ends. After an error it lists the objects again, so it may miss states but not the last one.
func Watch[T resource](ctx context.Context, c *Client, path string, update func(all []T)) {
	const retryInterval = 250 * time.Millisecond
	for {
		watchOnce(ctx, c, path, update)
		if !sched.Sleep(ctx, retryInterval) {
			return
		}
	}
}

// watchOnce is like Watch, but returns at the first error.
func watchOnce[T resource](ctx context.Context, c *Client, path string, update func(all []T)) {
	var list List[T]
	if c.Get(ctx, path, &list) != nil {
		return
	}
	all := list.Items
	update(slices.Clone(all))
	body, err := c.send(ctx, http.MethodGet, path+"?watch=true&resourceVersion="+list.Metadata.ResourceVersion, nil)
	if err != nil {
		return
	}
	defer body.Close()
	for changes := json.NewDecoder(body); ; {
		var change struct {
			Type   string
			Object T
		}
		if changes.Decode(&change) != nil || change.Type == "ERROR" {
			return
		}
		all = slices.DeleteFunc(all, func(o T) bool { return o.uid() == change.Object.uid() })
		if change.Type != "DELETED" {
			all = append(all, change.Object)
		}
		update(slices.Clone(all))
	}
}
