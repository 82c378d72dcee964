package scenario

import (
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"rift/internal/base/lists"
)

// The JSON of messages is protobuf's, but readable: bytes are Latin-1 and not base64, and all
// integers are numbers.

// messageOf returns the message that a JSON text describes.
func messageOf(described protoreflect.MessageDescriptor, text string) (proto.Message, error) {
	value, err := decode([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("invalid message: %w", err)
	}
	standard, _ := json.Marshal(withBytes(described, value)) // it was JSON
	m := dynamicpb.NewMessage(described)
	return m, protojson.Unmarshal(standard, m)
}

// withBytes converts the strings of a message's bytes fields, in place.
func withBytes(described protoreflect.MessageDescriptor, value any) any {
	fields, _ := value.(map[string]any)
	for name, v := range fields {
		if f := described.Fields().ByName(protoreflect.Name(name)); f != nil {
			fields[name] = fieldWithBytes(f, v)
		}
	}
	return value
}

func fieldWithBytes(f protoreflect.FieldDescriptor, value any) any {
	switch v := value.(type) {
	case []any:
		for i := range v {
			v[i] = fieldWithBytes(f, v[i])
		}
	case map[string]any:
		if f.Message() != nil {
			return withBytes(f.Message(), v)
		}
	case string:
		if f.Kind() == protoreflect.BytesKind {
			raw := []byte{}
			for _, r := range v {
				raw = append(raw, byte(r))
			}
			return raw
		}
	}
	return value
}

// fieldsOf returns the fields that are set in a message, as decoded JSON.
func fieldsOf(m protoreflect.Message) map[string]any {
	fields := make(map[string]any)
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if !f.IsList() {
			fields[string(f.Name())] = valueOf(f, v)
			return true
		}
		var list []any
		for i := range v.List().Len() {
			list = append(list, valueOf(f, v.List().Get(i)))
		}
		fields[string(f.Name())] = list
		return true
	})
	return fields
}

func valueOf(f protoreflect.FieldDescriptor, v protoreflect.Value) any {
	switch f.Kind() {
	case protoreflect.MessageKind:
		return fieldsOf(v.Message())
	case protoreflect.BoolKind, protoreflect.StringKind:
		return v.Interface()
	case protoreflect.BytesKind:
		return string(lists.Map(v.Bytes(), func(b byte) rune { return rune(b) }))
	case protoreflect.EnumKind:
		if known := f.Enum().Values().ByNumber(v.Enum()); known != nil {
			return string(known.Name())
		}
	}
	return json.Number(v.String())
}
