package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"rift/node/internal/kv"
)

// setBodyDeadline gives the client the request's timeout to send the body. The deadline also holds
// if the handler ignores the body, which net/http then reads. net/http clears it at the body's end.
func setBodyDeadline(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength == 0 {
		return
	}
	timeout, err := requestTimeout(r)
	if err != nil {
		timeout = defaultTimeout
	}
	// This fails for a relayed request, whose body is in memory.
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(timeout))
}

// readBody reads the whole body of a request, if it is not too long.
func readBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	var tooLong *http.MaxBytesError
	switch {
	case errors.As(err, &tooLong):
		return nil, kv.Definite(kv.CodeTooLarge, "the body is longer than %d bytes", maxBody)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, kv.Definite(kv.CodeTimeout, "only %d bytes of the body arrived within the timeout", len(body))
	case err != nil:
		return nil, kv.Definite(kv.CodeBadRequest, "read the body: %v", err)
	}
	return body, nil
}

// decodeBody reads a JSON object without unknown fields.
func decodeBody(w http.ResponseWriter, r *http.Request, into any) error {
	return decodeBodyAs(w, r, into, "the body")
}

// decodeBodyAs is like decodeBody. An error about the content begins with prefix.
func decodeBodyAs(w http.ResponseWriter, r *http.Request, into any, prefix string) error {
	body, err := readBody(w, r)
	if err != nil {
		return err
	}
	if err := decodeJSON(body, into); err != nil {
		return kv.Definite(kv.CodeBadRequest, "%s: %s", prefix, jsonError(err))
	}
	return nil
}

// decodeJSON decodes exactly one JSON value, and refuses unknown fields.
func decodeJSON(body []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		var value any
		if json.Unmarshal(body, &value) == nil {
			if unknown := checkFields(value, reflect.TypeOf(into), ""); unknown != nil {
				return unknown
			}
		}
		return err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errors.New("more than one JSON value")
	}
	return nil
}

// checkFields returns an error for the first field of a JSON value that the type lacks. Unlike the
// error of encoding/json, it has the field's path and the allowed names.
func checkFields(value any, t reflect.Type, path string) error {
	switch t.Kind() {
	case reflect.Pointer:
		return checkFields(value, t.Elem(), path)
	case reflect.Slice:
		list, _ := value.([]any)
		for i, element := range list {
			if err := checkFields(element, t.Elem(), fmt.Sprintf("%s[%d]", path, i)); err != nil {
				return err
			}
		}
	case reflect.Struct:
		object, _ := value.(map[string]any)
		fields := jsonFields(t)
		for _, name := range slices.Sorted(maps.Keys(object)) {
			field, known := fields[strings.ToLower(name)] // encoding/json ignores the case
			if !known {
				message := unknownName("field", name, slices.Sorted(maps.Keys(fields)))
				return errors.New(strings.TrimLeft(path+": ", ".: ") + message)
			}
			if err := checkFields(object[name], field, path+"."+name); err != nil {
				return err
			}
		}
	}
	return nil
}

// jsonFields returns the types of a struct's fields, by the names in their JSON tags.
func jsonFields(t reflect.Type) map[string]reflect.Type {
	fields := map[string]reflect.Type{}
	for _, f := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
			fields[name] = f.Type
		}
	}
	return fields
}
