package kubectl

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// booleans has the words that are booleans in YAML 1.1, and strings in YAML 1.2.
var booleans = map[string]string{
	"y": "true", "Y": "true", "yes": "true", "Yes": "true", "YES": "true", "on": "true", "On": "true", "ON": "true",
	"n": "false", "N": "false", "no": "false", "No": "false", "NO": "false", "off": "false", "Off": "false", "OFF": "false",
}

// nextDocument reads the next document as kubectl and Helm do. They read YAML 1.1, and convert
// it to JSON.
func nextDocument(documents *yaml.Decoder) (o Object, err error) {
	var document yaml.Node
	if err := documents.Decode(&document); err != nil {
		return nil, err
	}
	normalize(&document)
	err = document.Decode(&o)
	return o, err
}

// normalize rewrites a tree so that it decodes to the values that Kubernetes would read.
func normalize(n *yaml.Node) {
	for _, child := range n.Content {
		normalize(child)
	}
	switch {
	case n.Kind == yaml.MappingNode:
		n.Content = lastOfEachKey(n.Content)
	case n.Kind != yaml.ScalarNode:
	case n.ShortTag() == "!!timestamp":
		n.Tag = "!!str"
	case n.Style == 0 && booleans[n.Value] != "": // neither quoted nor tagged
		n.Tag, n.Value = "!!bool", booleans[n.Value]
	}
}

// lastOfEachKey takes the keys and values of a mapping. It turns the keys into strings, and keeps
// only the last value of each.
func lastOfEachKey(content []*yaml.Node) (kept []*yaml.Node) {
	index := make(map[string]int)
	for pair := range slices.Chunk(content, 2) {
		key, value := pair[0], pair[1]
		var name any
		if key.Kind == yaml.ScalarNode && key.ShortTag() != "!!merge" && key.Decode(&name) == nil {
			key = &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: fmt.Sprint(name), Line: key.Line}
			if i, seen := index[key.Value]; seen {
				kept[i] = value
				continue
			}
			index[key.Value] = len(kept) + 1
		}
		kept = append(kept, key, value)
	}
	return kept
}
