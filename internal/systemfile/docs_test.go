package systemfile

import (
	"os"
	"regexp"
	"testing"
)

// TestExamplesInTheDocs reads each system file that the manual's reference and client guide show.
func TestExamplesInTheDocs(t *testing.T) {
	var page []byte
	for _, name := range []string{"reference/system-file.md", "guides/clients.md", "guides/admin.md"} {
		text, err := os.ReadFile("../../docs/" + name)
		if err != nil {
			t.Fatal(err)
		}
		page = append(page, text...)
	}
	proto, err := os.ReadFile("../../docs/examples/clients/kv.proto")
	if err != nil {
		t.Fatal(err)
	}
	examples := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(page, -1)
	if len(examples) < 4 {
		t.Fatalf("%d examples", len(examples))
	}
	for _, e := range examples {
		path := write(t, "system.yaml", string(e[1]), "kv", "", "store", "", "client.py", "", "client.lua", "", "patroni.yml.tmpl", "",
			"docker-compose.yml", ownStore, "Dockerfile", "FROM scratch", "kv.proto", string(proto), "etcd", "")
		if _, err := Read(path); err != nil {
			t.Errorf("%s: %v", e[1], err)
		}
	}
}

// TestExamplesOfOperationsAndChecks completes the parts of files that the guide for applications
// shows, and reads them.
func TestExamplesOfOperationsAndChecks(t *testing.T) {
	page, err := os.ReadFile("../../docs/guides/application.md")
	if err != nil {
		t.Fatal(err)
	}
	const operations = `operations:
  pay: {post: /$ORDER, args: {order: unique}}
  set-price: {put: /$PRODUCT/$PRICE, args: {product: 1..3, price: unique}}
  price: {get: /$PRODUCT, args: {product: 1..3}}
`
	examples := regexp.MustCompile("(?s)```yaml\n((operations|checks):.*?)```").FindAllStringSubmatch(string(page), -1)
	if len(examples) < 3 {
		t.Fatalf("%d examples", len(examples))
	}
	for _, e := range examples {
		if e[2] == "checks" {
			e[1] += operations
		}
		composed(t, e[1], "services: {db: {image: postgres}, api: {image: shop, expose: [80]}}")
	}
}
