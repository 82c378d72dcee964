//go:build linux

package kube

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"text/template"

	"rift/internal/base/container/kubectl"
)

//go:embed objects.tmpl
var templates string

// values fill a template.
type values map[string]any

// render returns the objects of one of Rift's own templates.
func (h *Hosts) render(name string, v values) ([]kubectl.Object, error) {
	quote := func(v any) (string, error) {
		text, err := json.Marshal(v)
		return string(text), err
	}
	t, err := template.New("").Option("missingkey=error").Funcs(template.FuncMap{"json": quote}).Parse(templates)
	if err != nil {
		return nil, err
	}
	v["Tag"] = h.options.Tag
	var text bytes.Buffer
	if err := t.ExecuteTemplate(&text, name, v); err != nil {
		return nil, err
	}
	return kubectl.Parse(text.Bytes())
}

// createOwn creates the objects of one of Rift's own templates.
func (h *Hosts) createOwn(ctx context.Context, name string, v values) error {
	objects, err := h.render(name, v)
	if err != nil {
		return err
	}
	return h.create(ctx, objects)
}

// create creates objects that belong to the run. It never changes one that exists.
func (h *Hosts) create(ctx context.Context, objects []kubectl.Object) error {
	for _, o := range objects {
		path, err := h.api.Collection(ctx, o)
		if err != nil {
			return err
		}
		setOwnImage(o, h.image)
		if err := h.api.Post(ctx, path+"?fieldValidation=Strict", h.lease.own(o), nil); err != nil {
			return fmt.Errorf("create %s: %w", kubectl.Title(o), err)
		}
	}
	return nil
}

// setOwnImage replaces each image "rift" in an object.
func setOwnImage(v any, image string) {
	switch v := v.(type) {
	case kubectl.Object:
		if v["image"] == "rift" {
			v["image"] = image
		}
		for _, field := range v {
			setOwnImage(field, image)
		}
	case []any:
		for _, item := range v {
			setOwnImage(item, image)
		}
	}
}
