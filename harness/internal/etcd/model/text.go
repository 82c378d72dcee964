package model

import (
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// text returns a message in a form that is the same in every build, with its keys and values
// readable. Neither is true of the package's own formats.
func text(m proto.Message) string {
	var parts []string
	message := m.ProtoReflect()
	fields := message.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		if !message.Has(field) {
			continue
		}
		value := message.Get(field)
		if !field.IsList() {
			parts = append(parts, fmt.Sprintf("%s: %s", field.Name(), valueText(field, value)))
			continue
		}
		var items []string
		for j := range value.List().Len() {
			items = append(items, valueText(field, value.List().Get(j)))
		}
		parts = append(parts, fmt.Sprintf("%s: [%s]", field.Name(), strings.Join(items, ", ")))
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

func valueText(field protoreflect.FieldDescriptor, v protoreflect.Value) string {
	switch field.Kind() {
	case protoreflect.MessageKind:
		return text(v.Message().Interface())
	case protoreflect.BytesKind:
		return strconv.Quote(string(v.Bytes()))
	case protoreflect.EnumKind:
		return string(field.Enum().Values().ByNumber(v.Enum()).Name())
	}
	return v.String()
}

// withoutHeaders returns a copy of a response without its header and those of its parts.
func withoutHeaders(m proto.Message) proto.Message {
	m = proto.Clone(m)
	clearHeaders(m.ProtoReflect())
	return m
}

func clearHeaders(m protoreflect.Message) {
	m.Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case field.Name() == "header":
			m.Clear(field)
		case field.Kind() != protoreflect.MessageKind:
		case field.IsList():
			for i := range v.List().Len() {
				clearHeaders(v.List().Get(i).Message())
			}
		default:
			clearHeaders(v.Message())
		}
		return true
	})
}
