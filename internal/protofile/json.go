package protofile

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
)

// The JSON of a message differs from that of protojson: bytes are text, all numbers are numbers,
// and fields have the names in the .proto file.

// binaryPrefix precedes the base64 of bytes that are no text.
const binaryPrefix = "base64:"

// wellKnown is the package whose types have their own forms in JSON.
const wellKnown = "google.protobuf"

// Bytes returns the bytes that a string in the JSON of a message stands for.
func Bytes(text string) []byte {
	if encoded, ok := strings.CutPrefix(text, binaryPrefix); ok {
		if data, err := base64.StdEncoding.DecodeString(encoded); err == nil {
			return data
		}
	}
	return []byte(text)
}

func textOf(data []byte) string {
	if !utf8.Valid(data) || bytes.HasPrefix(data, []byte(binaryPrefix)) {
		return binaryPrefix + base64.StdEncoding.EncodeToString(data)
	}
	return string(data)
}

// Field returns a field by its name in the .proto file.
func Field(in protoreflect.MessageDescriptor, name string) (protoreflect.FieldDescriptor, error) {
	if f := in.Fields().ByTextName(name); f != nil {
		return f, nil
	}
	names := lists.Map(Items(in.Fields()), protoreflect.FieldDescriptor.TextName)
	if len(names) == 0 {
		return nil, fmt.Errorf("unknown field %q: %s has none", name, in.Name())
	}
	return nil, fmt.Errorf("%s has no field %q%s", in.Name(), name, yamlconf.Hint(name, names))
}

// HasFields reports whether a message, which may be nil, is a JSON object of its fields.
func HasFields(m protoreflect.MessageDescriptor) bool {
	return m != nil && !m.IsMapEntry() && m.FullName().Parent() != wellKnown
}

// wrapped returns the only field of a message such as BytesValue, or nil for any other.
func wrapped(m protoreflect.MessageDescriptor) protoreflect.FieldDescriptor {
	if m == nil || HasFields(m) || m.Fields().Len() != 1 {
		return nil
	}
	return m.Fields().ByName("value")
}

// CheckFields returns an error if some valid JSON has a field that a message lacks.
func CheckFields(m protoreflect.MessageDescriptor, text string) error {
	var v any
	_ = json.Unmarshal([]byte(text), &v) // a template may be valid only once it is filled in
	_, err := standard(m, v)
	return err
}

// FromJSON returns the message that some JSON describes. It converts between strings, numbers and
// booleans as the fields require. An empty text is an empty message.
func FromJSON(m protoreflect.MessageDescriptor, text []byte) (proto.Message, error) {
	message := dynamicpb.NewMessage(m)
	if len(bytes.TrimSpace(text)) == 0 {
		return message, nil
	}
	var v any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&v); err != nil {
		return nil, fmt.Errorf("invalid JSON: %w", err)
	}
	v, err := standard(m, v)
	if err != nil {
		return nil, err
	}
	text, _ = json.Marshal(v) // it was JSON before
	return message, protojson.Unmarshal(text, message)
}

// standard converts the JSON of a message to that of protojson, in place.
func standard(m protoreflect.MessageDescriptor, v any) (_ any, err error) {
	if f := wrapped(m); f != nil {
		return standardValue(f, v)
	}
	object, _ := v.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(object)) {
		switch f := m.Fields().ByJSONName(name); {
		case m.IsMapEntry():
			object[name], err = standardValue(m.Fields().ByName("value"), object[name])
		case HasFields(m):
			if f == nil {
				f, err = Field(m, name)
			}
			if err == nil {
				object[name], err = standardValue(f, object[name])
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return v, nil
}

func standardValue(f protoreflect.FieldDescriptor, v any) (_ any, err error) {
	if list, ok := v.([]any); ok && f.IsList() {
		for i := 0; i < len(list) && err == nil; i++ {
			list[i], err = standardValue(f, list[i])
		}
		return list, err
	}
	if f.Message() != nil {
		return standard(f.Message(), v)
	}
	text, isString := v.(string)
	if !isString {
		encoded, _ := json.Marshal(v) // it was JSON before
		text = string(encoded)
	}
	switch kind := f.Kind(); {
	case v == nil:
	case kind == protoreflect.BytesKind:
		return Bytes(text), nil
	case kind == protoreflect.StringKind:
		return text, nil
	case json.Valid([]byte(text)):
		return json.RawMessage(text), nil
	case kind == protoreflect.EnumKind && !strings.Contains(text, "$") && f.Enum().Values().ByName(protoreflect.Name(text)) == nil:
		names := lists.Map(Items(f.Enum().Values()), func(v protoreflect.EnumValueDescriptor) string { return string(v.Name()) })
		return nil, fmt.Errorf("invalid %s %q%s", f.TextName(), text, yamlconf.Hint(text, names))
	}
	return v, nil
}

// ToJSON returns the JSON of a message. It includes the scalars that are zero, unless the message
// can tell that they were not set.
func ToJSON(m proto.Message) []byte {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(plain(m.ProtoReflect())) // it has only valid values
	return bytes.TrimSpace(b.Bytes())
}

func plain(m protoreflect.Message) any {
	if f := wrapped(m.Descriptor()); f != nil {
		return plainValue(f, m.Get(f))
	}
	if !HasFields(m.Descriptor()) {
		if text, err := protojson.Marshal(m.Interface()); err == nil {
			return json.RawMessage(text)
		}
	}
	object := make(map[string]any)
	for _, f := range Items(m.Descriptor().Fields()) {
		if m.Has(f) || !f.HasPresence() {
			object[f.TextName()] = plainValue(f, m.Get(f))
		}
	}
	return object
}

func plainValue(f protoreflect.FieldDescriptor, value protoreflect.Value) any {
	switch v := value.Interface().(type) {
	case protoreflect.List:
		return append([]any{}, lists.Map(Items(v), func(item protoreflect.Value) any { return plainValue(f, item) })...)
	case protoreflect.Map:
		object := make(map[string]any)
		for key, item := range v.Range {
			object[key.String()] = plainValue(f.MapValue(), item)
		}
		return object
	case protoreflect.Message:
		return plain(v)
	case protoreflect.EnumNumber:
		if known := f.Enum().Values().ByNumber(v); known != nil {
			return known.Name()
		}
	case []byte:
		return textOf(v)
	case float32, float64:
		if math.IsNaN(value.Float()) || math.IsInf(value.Float(), 0) {
			return value.String()
		}
	}
	return value.Interface()
}
