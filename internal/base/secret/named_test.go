package secret

import (
	"strings"
	"testing"
)

// syntaxes has ways to write a setting. NAME stands for its name, and VALUE for its value.
var syntaxes = []string{
	"NAME VALUE", "NAME\tVALUE;", "  NAME VALUE # changed in May", "NAME VALUE\r", "NAME=VALUE", "NAME = VALUE ; old", "export NAME=VALUE",
	"NAME: VALUE", "- NAME: 'VALUE'", "NAME:\n  VALUE", "NAME: >-\n  VALUE", "NAME:\n  - VALUE", "NAME: !!str \"VALUE\"", "{user: me, NAME: VALUE}",
	`NAME = """VALUE"""`, "NAME = '''\nVALUE\n'''", "NAME = `VALUE`", "NAME = [[VALUE]]", "NAME = <<EOT\nVALUE\nEOT", "NAME=\\\n  VALUE",
	`{"NAME":"VALUE"}`, `{"NAME": ["VALUE"]}`, `"{\"NAME\": \"VALUE\"}"`, "{\"NAME\":\n  \"VALUE\"}", `NAME => VALUE`, `NAME := "VALUE"`,
	`[{app, [{NAME, <<"VALUE">>}]}].`, `{NAME, "VALUE"}.`, `(NAME "VALUE")`, `:NAME "VALUE"`, `NAME "VALUE";`, `key "k" { NAME "VALUE"; };`,
	`$conf['NAME'] = 'VALUE';`, `set NAME VALUE`, `ENV NAME VALUE`, `NAME me VALUE`, `NAME VALUE all`, `NAME 7 VALUE`,
	`<NAME>VALUE</NAME>`, "<NAME>\n  VALUE\n</NAME>", `<NAME><![CDATA[VALUE]]></NAME>`, `<NAME kind="plain">VALUE</NAME>`, `<user name="me" NAME="VALUE"/>`,
	`<entry key="NAME">VALUE</entry>`, `<add key="NAME" value="VALUE"/>`, "<key>NAME</key>\n<string>VALUE</string>", "- name: NAME\n  value: VALUE",
	`kv --NAME VALUE --port 1`, "kv --NAME \\\n  VALUE", `["--NAME", "VALUE"]`, `echo "NAME VALUE" >>kv.conf`, `printf 'port 1\nNAME VALUE\n'`,
	`host=db NAME=VALUE user=me`, `Server=db;NAME=VALUE;`, `user me NAME VALUE`, `#!define NAME "VALUE"`,
}

func TestANamedPasswordIsFoundInAnySyntax(t *testing.T) {
	for _, syntax := range syntaxes {
		for _, name := range []string{"password", "default_pass", "rootpw", "AuthBindPassword", "auth.secret", "db-passwd2"} {
			for _, value := range []string{"swordfish", "Cobalt91Meadow", "s3cr.t/+_x", "p@ss%w0rd!"} {
				text := strings.NewReplacer("NAME", name, "VALUE", value).Replace(syntax) + "\n"
				var s Set
				s.Scan("kv.conf", text)
				if masked := s.Redactor().Text("started with " + value + "."); strings.Contains(masked, value) {
					t.Errorf("%q: found only %q", text, s.Values())
				}
			}
		}
	}
}

func TestAPasswordIsMaskedAsTheProgramReadsIt(t *testing.T) {
	for text, read := range map[string]string{
		`password = "a\"b\\c91x"`:                `a"b\c91x`,
		`password = 'it''s mine'`:                "it's mine",
		`password = 'C:\x91\'`:                   `C:\x91\`,
		`<password>a&amp;b&lt;91x</password>`:    "a&b<91x",
		"wpa_passphrase=correct horse battery":   "correct horse battery",
		"password: (w3ird;{one}":                 "(w3ird;{one}",
		"password = $Ecret91x":                   "$Ecret91x",
		"password = #Ecret91x":                   "#Ecret91x",
		"# password = Zoppw!9-fbi*_K":            "Zoppw!9-fbi*_K",
		`#!define URL "mysql://me:swordfish@db"`: "swordfish",
		"auth_pass a;b(91)x":                     "a;b(91)x",
		"stats auth admin:Cobalt91Meadow":        "Cobalt91Meadow",
		"AUTH=admin/Cobalt91Meadow":              "Cobalt91Meadow",
		`password "Cobalt91Meadow@read,add"`:     "Cobalt91Meadow",
		`define('DB_PASSWORD', 'Cobalt91Mead')`:  "Cobalt91Mead",
		"machine db login me password sw0rdf":    "sw0rdf",
	} {
		var s Set
		s.Scan("kv.conf", text+"\n")
		if masked := s.Redactor().Text("read " + read); masked != "read "+asterisks(read) {
			t.Errorf("%s: found %q, which gives %q", text, s.Values(), masked)
		}
	}
}

func TestOtherMentionsOfPasswordsAreNotSecrets(t *testing.T) {
	for _, c := range []struct{ source, text string }{
		{"README", "Change the password before the server starts.\nThe token expires hourly.\n"},
		{"README.md", "Pass `--trust` once.\n<a href=\"auth.html\">Continue</a>\n"},
		{"site.conf", "passwd accounts {\n  password = \"%{env:PW}\"\n}\n"},
		{"make.sh", "grep output_password settings\n"},
		{"kv.conf", "# password swordfish\nport 1 # password protected\n"},
		{"kv.conf", "unix password sync = yes\npassword_encryption scram\nmax_password_length 20\n"},
		{"nginx.conf", "proxy_pass http://backend;\nfastcgi_pass unix:/run/php.sock;\nProxyPass /app http://app\nbypass everything\n"},
		{"kv.yaml", "auth:\n  enabled: true\npassword:\n  from: vault\nsecret: {}\ntokens: []\ntoken: \"\"\n"},
		{"schema.json", `{"required": ["password", "username"], "password": {"type": "string"}, "token":{"title":"x"}}`},
		{"kv.conf", "password = ${DB_PASSWORD}\npassword $db_password\npassword = {{ vault }}\n"},
		{"expected.txt", "PASS src/login.test.js\nPASS: test_login\nunexpected token identifier\n"},
		{"run.sh", "export DB_PASSWORD DATA_DIR\ncd \"$(pwd)\" && make\necho \"$TOKEN\" >out\ncat /run/secret elsewhere\n"},
		{"kv.go", "var password string\nfunc f(token Token, secret []byte) {\n\tpassword = readLine\n\tlog(\"password\", \"changed\")\n\treturn Token(\"identifier\")\n"},
	} {
		var s Set
		if s.Scan(c.source, c.text); len(s) > 0 {
			t.Errorf("%s: found %q in\n%s", c.source, s.Values(), c.text)
		}
	}
}

func BenchmarkScan(b *testing.B) {
	for name, line := range map[string]string{"plain": "port = 8080 # where clients connect\n", "names": "token token token token ", "keys": `{"key": "k1", "user": "me"}` + "\n"} {
		text := strings.Repeat(line, 1<<20/len(line))
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(text)))
			for b.Loop() {
				new(Set).Scan("kv.conf", text)
			}
		})
	}
}
