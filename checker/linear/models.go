package linear

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rift/checker/internal/decode"
	"rift/internal/base/lists"
)

// Models returns every built-in model, with default parameters.
func Models() []Model {
	return []Model{
		Register(), VersionedRegister(), MultiRegister(nil), KeyValue(),
		GrowingSet(), Counter(0),
		Queue(), UnorderedQueue(), PriorityQueue(), Stack(),
		Mutex(), OwnedMutex(), ReentrantMutex(2), FencedLock(), Semaphore(2), Right(),
	}
}

// items is a state that holds a sequence of values, one per line. Canonical JSON has no newlines.
type items string

func (s items) split() []string {
	if s == "" {
		return nil
	}
	return strings.Split(string(s), "\n")
}

func join(values []string) items { return items(strings.Join(values, "\n")) }

// with returns s with v appended.
func (s items) with(v string) items {
	if s == "" {
		return items(v)
	}
	return s + "\n" + items(v)
}

// describe formats the state: "the queue holds [1, 2]".
func (s items) describe(noun string) string {
	return fmt.Sprintf("the %s holds [%s]", noun, strings.ReplaceAll(string(s), "\n", ", "))
}

// sortedItems parses a JSON array as an unordered state.
func sortedItems(b json.RawMessage) (items, error) {
	var list []json.RawMessage
	if err := json.Unmarshal(b, &list); err != nil {
		return "", fmt.Errorf("invalid value %.60s: must be an array", b)
	}
	values := lists.Map(list, decode.Text)
	slices.Sort(values)
	return join(values), nil
}
