package systemfile

import (
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
)

func TestErrorsInOperationsAndChecksNameTheFix(t *testing.T) {
	const pay = "operations: {pay: {post: /pay/$ID, args: {id: unique}}}\n"
	for text, want := range map[string]string{
		"http: {pay: POST /orders/$VALUE/pay}":                           "operations",
		"client: ./kv\nfunctions: [pay, charges]":                        "operations",
		"operations: {pay: {args: {id: unique}}}":                        "nothing to do",
		"operations: {pay: {post: /$IDD, args: {id: unique}}}":           "$IDD",
		"operations: {pay: {post: /$ID, args: {id: 9..1}}}":              "a range such as 1..10",
		"operations: {pay: {post: /$ID, args: {id: result of buy}}}":     `"buy"`,
		"operations: {pay: {post: /$ID, args: {id: result of pay}}}":     "none can be the first",
		"operations: {pay: {query: SELECT 1}}":                           "add sql or redis",
		pay + "checks: {c: {get: /all}}":                                 "nothing is expected",
		pay + "checks: {c: {once: pai, get: /all}}":                      "must be pay",
		pay + "checks: {c: {once: pay.key, get: /all}}":                  "pay.id",
		pay + "checks: {c: {once: pay, total: 1, get: /all}}":            "total",
		pay + "checks: {c: {total: lots, get: /all}}":                    "unchanged",
		pay + "checks: {c: {model: missing.star}}":                       "missing.star",
		pay + `checks: {c: {model: "def pai(s, a):\n  return 1\n"}}`:     "must be pay",
		pay + `checks: {c: {model: "def pay(s, a):\n  pass\n"}}`:         "any history would be valid",
		pay + `checks: {c: {model: "def pay(s, a)\n"}}`:                  "model:2",
		"operations: {pay: POST /pay}\nchecks: {c: {once: pay, get: /}}": "args: {id: unique}",
		pay + "exempt: [db]":                                             "the file has no roles",
		"operations: {pay: {method: PUT, path: /x}}":                     "write `put: /x`",
		pay + "checks: {c: {empty: true, run: echo a, b c}}":             "in quotes",
		"templates: missing":                                             "must be a directory",
		"templates: images":                                              "no node runs an image",
	} {
		if _, err := Read(write(t, "s.yaml", "program: ./kv\nport: 80\n"+text+"\n", "kv", "")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want an error with %q", text, err, want)
		}
	}
}

func TestAnApplicationRunsAllOfItsServices(t *testing.T) {
	f := composed(t, "operations: {pay: {post: /$ID, args: {id: uuid}}}\nchecks: {c: {once: pay, query: SELECT id FROM t}}\nexempt: [mail]\n", `
services:
  api: {image: shop, expose: [80], depends_on: [db]}
  worker: {image: shop, command: work}
  mail: {image: mailer}
  db: {image: postgres, environment: {POSTGRES_USER: shop, POSTGRES_HOST_AUTH_METHOD: trust}}`)
	c := f.Checks[0]
	if len(f.Roles) != 4 || f.Clients != "api" || c.Role != "db" || c.Argument != "id" || f.Store("db").SQL.User != "shop" {
		t.Errorf("%d roles, clients connect to %s, the check is %+v", len(f.Roles), f.Clients, c)
	}
}

func TestTemplatesInImagesAreRecognized(t *testing.T) {
	f := composed(t, "", "services: {db: {image: etcd}, client: {build: ., depends_on: [db]}}",
		"Dockerfile", "FROM python\nCOPY suite /opt/antithesis/test/v1/suite\n")
	if f.Templates != InImages || len(f.Roles) != 2 {
		t.Errorf("templates: %q, %d roles", f.Templates, len(f.Roles))
	}
}

func TestAnOperationReadsIfItsRequestDoes(t *testing.T) {
	for _, text := range []string{
		"operations: {balance: GET /balance, pay: POST /pay, audit: {run: ./kv}}",
		"sql: {protocol: postgres}\noperations: {balance: {query: select 1}, pay: {query: [SELECT 1, DELETE FROM t]}}",
		"redis: {}\noperations: {balance: {query: hget a b}, pay: {query: INCR a}}",
	} {
		f, err := Read(write(t, "s.yaml", "program: ./kv\nport: 80\n"+text+"\n", "kv", ""))
		if got := f.Reads(history.OwnWorkload); err != nil || !slices.Equal(got, []string{"balance"}) || f.Reads("bank") != nil {
			t.Errorf("%s\nthe reads are %v: %v", text, got, err)
		}
	}
}
