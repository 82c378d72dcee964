package protofile

import (
	"bytes"
	"regexp"
	"sync"

	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// parsed has the results of parse, since a soak reads its system file for each run.
var parsed sync.Map

// parse returns a file without its extensions and custom options. Neither changes how a call is
// encoded, and the files that define them are often missing. The caller may change the result.
func parse(path string, text []byte) (parser.Result, error) {
	key := [2]string{path, string(text)}
	if file, ok := parsed.Load(key); ok {
		return parser.Clone(file.(parser.Result)), nil
	}
	handler := reporter.NewHandler(nil)
	tree, err := parser.Parse(path, bytes.NewReader(asEdition2023(text)), handler)
	if err != nil {
		return nil, err
	}
	file, err := parser.ResultFromAST(tree, true, handler)
	if err == nil {
		_, err = options.InterpretUnlinkedOptions(file)
	}
	if err != nil {
		return nil, err
	}
	dropExtensions(file.FileDescriptorProto().ProtoReflect())
	parsed.Store(key, file)
	return parser.Clone(file), nil
}

// dropExtensions removes the extensions and custom options from a part of a file's descriptor.
func dropExtensions(m protoreflect.Message) {
	for field, value := range m.Range {
		switch {
		case field.Name() == "extension" || field.Name() == "uninterpreted_option":
			m.Clear(field)
		case field.Message() == nil:
		case field.IsList():
			for _, item := range Items(value.List()) {
				dropExtensions(item.Message())
			}
		default:
			dropExtensions(value.Message())
		}
	}
}

var (
	edition2024  = regexp.MustCompile(`\b(edition\s*=\s*["'])2024`)
	visibility   = regexp.MustCompile(`\b(?:export|local)(\s+(?:message|enum)\s+\w+\s*[{/])`)
	styleOption  = regexp.MustCompile(`\boption[ \t]+features\.(?:enforce_naming_style|default_symbol_visibility)\b[\w \t=]*;`)
	optionImport = regexp.MustCompile(`\bimport(\s+)option\b`)
)

// asEdition2023 rewrites a file of edition 2024, which protocompile cannot parse. Both editions
// encode messages alike. All lines keep their numbers.
func asEdition2023(text []byte) []byte {
	if !edition2024.Match(text) {
		return text
	}
	text = styleOption.ReplaceAll(edition2024.ReplaceAll(text, []byte("${1}2023")), nil)
	return optionImport.ReplaceAll(visibility.ReplaceAll(text, []byte("$1")), []byte("import$1"))
}
