package starter

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"rift/internal/base/lists"
)

// Files returns the files of a plan.
func (p Plan) Files() ([]File, error) {
	c := clientNamed(p.Client)
	if c.name == grpcClient {
		c.lines = cmp.Or(p.Calls, c.lines)
	}
	files := []File{{p.Name + ".yaml", "the system file: what the nodes run and how clients connect", p.system(c)}}
	if c.name == "http" {
		files[0].Doc += "; its HTTP paths (/key/$KEY) are guesses, so change them to match your store"
	}
	if c.name == grpcClient {
		files[0].Doc += "; its calls are guesses, so compare them with your store"
	}
	if c.name == ownOperations {
		files[0].Doc += "; its operation and its check are guesses, so change them to match your application"
	}
	if c.from != "" {
		text, err := c.source()
		if err != nil {
			return nil, err
		}
		files = append(files, File{c.to, "the client; change its requests to match your store", text})
	}
	if p.Workflow {
		files = append(files, p.workflowFiles(files[0].Path)...)
	}
	return files, nil
}

// Builds returns the commands that build the node program and the client.
func (p Plan) Builds() []string {
	return lists.Filter([]string{p.Build, clientNamed(p.Client).build}, func(b string) bool { return b != "" })
}

// system returns the contents of the system file.
func (p Plan) system(c client) string {
	var b strings.Builder
	fmt.Fprintf(&b, "# Test %s with: rift run %[1]s.yaml\n", p.Name)
	value := scalar(p.Value)
	if p.Field == "debian" {
		value = list(strings.FieldsFunc(p.Value, func(r rune) bool { return r == ',' || r == ' ' }))
	}
	fmt.Fprintf(&b, "%s: %s\n", p.Field, value)
	if p.Service != "" {
		fmt.Fprintf(&b, "clients: %s\n", scalar(p.Service))
	}
	if len(p.Run) > 0 {
		fmt.Fprintf(&b, "# How to start a node. $NAME, $IP, $DATA, $PEERS and $FIRST are expanded.\nrun: %s\n", list(p.Run))
	}
	if len(p.First) > 0 {
		fmt.Fprintf(&b, "first: %s # replaces run for the first node of a new cluster\n", list(p.First))
	}
	if p.Port > 0 {
		fmt.Fprintf(&b, "port: %d\n", p.Port)
	}
	b.WriteString(strings.Replace(c.lines, " READ}", " "+p.read()+"}", 1))
	if c.from != "" {
		b.WriteString("functions: [read, write] # add cas if the store supports it\n")
	}
	return b.String()
}

// read returns the fields with which a check of an application reads its data.
func (p Plan) read() string {
	switch role := "role: " + scalar(p.Database.Name); p.Database.Client {
	case "":
		return "get: /orders"
	case "redis":
		return role + ", query: LRANGE orders 0 -1"
	default:
		return role + ", query: SELECT id FROM orders"
	}
}

// plain matches strings that need no quotes in a YAML list.
var plain = regexp.MustCompile(`^[A-Za-z$./_-][A-Za-z0-9$./_=+-]*$`)

// scalar formats a string as YAML.
func scalar(text string) string {
	switch strings.ToLower(text) {
	case "true", "false", "yes", "no", "on", "off", "null", "-", "---":
		return strconv.Quote(text)
	}
	if plain.MatchString(text) {
		return text
	}
	return strconv.Quote(text)
}

// list formats strings as a YAML list on one line.
func list(texts []string) string {
	return "[" + lists.Join(texts, ", ", scalar) + "]"
}
