package secret

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestScan(t *testing.T) {
	const key = "-----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY-----"
	for text, want := range map[string]string{
		"exec redis-server --requirepass one --port 1": "one",
		"kv --admin-token=one":                         "one",
		"port 1\nrequirepass one\n":                    "one",
		"monitor main\nauth-pass main one\n":           "one",
		"db:\n  password: one\n":                       "one",
		`{"user": "me", "apiKey": "one two"}`:          "one two",
		`OPTS="-Dssl.password=one"`:                    "one",
		"<password>one</password>":                     "one",
		"postgres://me:one@db/app":                     "one",
		"/v1/$KEY?access_token=one&x=1":                "one",
		"curl -u me:one http://n1":                     "one",
		"redis-cli -a one ping":                        "one",
		"mysql -uroot -pone":                           "one",
		"CREATE USER me IDENTIFIED BY 'one'":           "one",
		"Authorization: Bearer abcdefgh1":              "abcdefgh1",
		"AUTHORIZATION: basic one":                     "one",
		"me:one@tcp(db)/app":                           "one",
		"MAPS_KEY=q8Zr2LmX0pTb":                        "q8Zr2LmX0pTb",
		"push glpat-q8Zr2LmX0pTb":                      "glpat-q8Zr2LmX0pTb",
		"# password = q8Zr2LmX0pTb":                    "q8Zr2LmX0pTb",
		"etcdctl --user root:one get k":                "one",
		"Server=db;Uid=sa;Pwd=one;":                    "one",
		"password: o(n;e # old":                        "o(n;e",
		`<property name="password" value="one"/>`:      "one",
		"- name: DB_PASSWORD\n  value: one\n":          "one",
		`{"name": "API_TOKEN", "value": "one"}`:        "one",
		"<name>db.password</name>\n<value>one</value>": "one",
		"password: |\n  one\n":                         "one",
		"'dbPass' => 'one'":                            "one",
		"keytool -storepass one":                       "one",
		"sshpass -p one ssh -p 22 db":                  "one",
		`'mysql' "-pone"`:                              "one",
		`kv "--password" one`:                          "one",
		"redis-cli -a one; echo":                       "one",
		"curl https://swordfish@host":                  "swordfish",
		"git clone https://username@host":              "",
		"docker run --user app:app -u www:1000":        "",
		"- name: DB_HOST\n  value: passage\n":          "",
		"cert\n" + key:                                 key,

		"CACHE_KEY=q8Zr2LmX0pTb HOT_KEY=user":      "",
		"db://me:{secret:A}@db {secret:B:url}":     "",
		"# requirepass commented":                  "",
		`kv --password "$PASSWORD" --token=${T}`:   "",
		`mysqladmin --password="$(cat /run/pw)"`:   "",
		"kv --tls-key /certs/kv.key --auth=false":  "",
		"etcd --initial-cluster-token one":         "",
		"PASSWORD_FILE=x ALLOW_EMPTY_PASSWORD=1":   "",
		"key: one\npassword_encryption = scram256": "",
	} {
		var s Set
		s.Scan("config", text)
		if got := strings.Join(s.Values(), "|"); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestConcealAndReveal(t *testing.T) {
	s := Set{{Name: "A", Value: "s3cr$t/x"}, {Name: "B", Value: "postgres"}, {Name: "C", Value: "1"}, {Name: "D", Value: "swordfish"}}
	for _, tc := range []struct{ key, text, want string }{
		{"", "xs3cr$t/xx s3cr$$t/x s3cr%24t%2Fx", "x{secret:A}x {secret:A:template} {secret:A:url}"},
		{"POSTGRES_PASSWORD", "postgres", "{secret:B}"},
		{"POSTGRES_USER", "postgres", "postgres"},
		{"", "postgres://postgres:postgres@db/postgres", "postgres://postgres:{secret:B}@db/postgres"},
		{"--requirepass", "1", "{secret:C}"},
		{"--replicas", "1", "1"},
		{"", "redis-cli -h 127.0.0.1 -n 1 -a 1 --pass 10", "redis-cli -h 127.0.0.1 -n 1 -a {secret:C} --pass 10"},
		{"", "swordfish swordfishes", "{secret:D} swordfishes"},
	} {
		got := s.Conceal(tc.key, tc.text)
		if got != tc.want || s.Reveal(got) != tc.text {
			t.Errorf("%s %q: got %q, and from that %q; want %q", tc.key, tc.text, got, s.Reveal(got), tc.want)
		}
	}
}

func TestRedact(t *testing.T) {
	r := Of("1", "timeout", `to"ken-9`, "line-one-1\nline-two-2", "bWU6aHVudGVyMg==", "q8Zr2LmX0pTb7Hs4Kd9Wn3Vc6Yf1Ge5").Redactor()
	for text, want := range map[string]string{
		"n1 term 1: password=1":        "n1 term 1: password=*",
		"q8Zr2LmX0pTb7...Wn3Vc6Yf1Ge5": "*************...************",
		"got timeout, line-two-2":      "got *******, **********",
		"me logs in with hunter2.":     "me logs in with *******.",
	} {
		if got := r.Text(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	const record = `{"type":"info","f":"timeout","value":[1,"1"],"error":"timeout: AUTH 1, to\"ken-9"}` + "\n"
	if got, want := r.Record(record), `{"type":"info","f":"timeout","value":[1,"1"],"error":"*******: AUTH *, ********"}`+"\n"; got != want {
		t.Errorf("got  %swant %s", got, want)
	}
	const checked = `{"value":"swordfish","line":"swordfish.go:1","error":"mismatch: the system rejected the backup"}`
	if got := Of("swordfish", "mismatch", "system", "rejected", "backup").Redactor().Record(checked); got != checked {
		t.Errorf("what checkers read has changed: %s", got)
	}
	if err := r.Error(errors.Join(io.EOF, errors.New("hunter2"))); !errors.Is(err, io.EOF) || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v", err)
	}
}

func TestNamesAreUnique(t *testing.T) {
	var s Set
	for _, value := range []string{"a", "a\n", "", "b"} {
		s.Add("--db-password", value)
	}
	if want := (Set{{Name: "DB_PASSWORD", Value: "a"}, {Name: "DB_PASSWORD_2", Value: "b"}}); !slices.Equal(s, want) {
		t.Errorf("got %v", s)
	}
}

func TestInFile(t *testing.T) {
	s := Of("postgres", "t0ken-9")
	for _, tc := range []struct {
		path, content string
		want          bool
	}{
		{"client.py", `connect(user="postgres", password="postgres"); token = lexer.next_token`, false},
		{"client.py", `send("t0ken-9")`, true},
		{"client.py", `API_KEY = "an0ther-1"`, true},
		{"db.yaml", "password: postgres", true},
		{"db.yaml", "user: postgres", false},
		{".env", "A=b", true},
	} {
		if got := s.InFile(tc.path, tc.content); got != tc.want {
			t.Errorf("%s with %q: got %t", tc.path, tc.content, got)
		}
	}
}

// BenchmarkRedact should take as long for each secret of a long line as of a short one.
func BenchmarkRedact(b *testing.B) {
	for _, n := range []int{5_000, 50_000} {
		r, line := Of("t0ken-9").Redactor(), strings.Repeat("t0ken-9 ", n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.SetBytes(int64(len(line)))
			for b.Loop() {
				r.Text(line)
			}
		})
	}
}

func TestASecretThatIsCutOffIsMasked(t *testing.T) {
	for _, value := range []string{"Zq6urlT8y4eK2", "gorimazune"} {
		r := Of(value).Redactor()
		for n := 4; n < len(value); n++ {
			for _, end := range []string{`...`, `"...`, `\"...`, "…"} {
				if got := r.Text("pg://app:" + value[:n] + end); got != "pg://app:"+strings.Repeat("*", n)+end {
					t.Errorf("got %s", got)
				}
			}
		}
		if text := value[:5] + " is a word"; r.Text(text) != text {
			t.Errorf("got %s", r.Text(text))
		}
	}
}

func TestASecretIsMaskedWhenItIsQuotedOrEncoded(t *testing.T) {
	for _, value := range []string{`Qw7"x&z9Lk`, `Qw7\x<z9Lk`, "Qw7é\tz9Lk"} {
		r := Of(value).Redactor()
		for _, text := range []string{strconv.Quote(value), strconv.Quote(strconv.Quote(value))} {
			record, _ := json.Marshal(map[string]string{"error": text})
			if got := r.Record(string(record)); strings.Contains(got, "z9Lk") {
				t.Errorf("got %s", got)
			}
		}
		for _, user := range []string{"a:", "ab:", "abc:"} {
			header := base64.StdEncoding.EncodeToString([]byte(user + value))
			if got := r.Text(header); strings.Count(got, "*") < len(value) {
				t.Errorf("%s became %s", header, got)
			}
		}
	}
}

func TestThePasswordsInASecretFileAreMasked(t *testing.T) {
	r := Of("# client server secret\nann * kjtsatvwkcj *\nmail.example.org:bob:Trljbn7Qcg42\n\"eve\" * \"Zoppw!9-fbi\"\n").Redactor()
	const want = "client of mail.example.org: *********** ************ ***********"
	if got := r.Text("client of mail.example.org: kjtsatvwkcj Trljbn7Qcg42 Zoppw!9-fbi"); got != want {
		t.Errorf("got %s", got)
	}
}
