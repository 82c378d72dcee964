package verdicts

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/internal/base/lists"
)

// junit is a runner that reports only in a file.
var junit = language{
	source: "code=0; exec 3>STEP.tmp; echo '<testsuite>' >&3\nTESTSecho '</testsuite>' >&3; PUBLISH; exit $code\n",
	test:   "r=ok; BODY\necho '<testcase name=\"NAME\">' >&3; [ \"$r\" = ok ] || { echo '<failure/>' >&3; code=CODE; }; echo '</testcase>' >&3\n",
}

// unnamed is a runner that names no test.
var unnamed = language{source: "TESTS", test: "r=ok; BODY\n[ \"$r\" = ok ] || { echo wrong total in checkout; exit 1; }\n"}

// The ways in which junit puts its report in place.
var (
	readable = []string{"mv STEP.tmp STEP.xml", "cp STEP.tmp STEP.xml", `sed 's/$/\x1b[0m/' STEP.tmp >STEP.xml`, `sed 's/$/\xf6/' STEP.tmp >STEP.xml`}
	damaged  = []string{"head -c 30 STEP.tmp >STEP.xml", ": >STEP.xml"}
)

// steps generates suites in sh that run one after the other, until one fails. Their failures need a
// certain variable.
func steps(r *rand.Rand) generator {
	tap := languages[0]
	runner, publish := pick(r, tap, tap, junit, junit, unnamed), pick(r, slices.Concat(readable, readable, damaged)...)
	command := pick(r, []string{"make", "-s"}, []string{"sh", "-c", "sh one.sh && sh two.sh"}, []string{"sh", "-e", "all"})
	setting := pick(r, "CI=true", "WORKERS=12", "MODE=fast-path", "API=http://localhost:8080/v1", "CONFIG=/etc", "STRICT=")
	name, value, _ := strings.Cut(setting, "=")
	return func(faulty bool) program {
		p := program{
			kind: "steps", needs: []string{"make", "-v"}, faulty: faulty, env: []string{setting},
			args:  append(strings.Fields("--runs 3 --run-time 20s --"), command...),
			files: map[string]string{"Makefile": "test:\n\tsh one.sh\n\tsh two.sh\n", "all": "sh one.sh\nsh two.sh\n"},
			tests: []test{{passes, false}, {pick(r, passes, waits, refused), false}, {passes, false}, {passes, false}},
		}
		if runner.source == unnamed.source { // nothing could be tested beside a refused call
			p.tests[1].behaviour = waits
		}
		for i := r.IntN(2); faulty && i < 2; i++ {
			p.tests[1+r.IntN(3)] = test{pick(r, fails, fails, fails, crashes), r.IntN(3) == 0}
		}
		for step, file := range []string{"one", "two"} {
			source := ""
			for i := 2 * step; i < 2*step+2; i++ {
				body := tap.bodyOf(p.tests[i])
				if p.tests[i].faulty() {
					body = fmt.Sprintf(`if [ "${%s-unset}" = '%s' ]; then %s; fi`, name, value, body)
				}
				source += runner.testOf(i, body)
			}
			source = strings.NewReplacer("TESTS", source, "COUNT", "2", "PUBLISH", publish).Replace(runner.source)
			p.files[file+".sh"] = strings.NewReplacer("STEP", file, "CODE", pick(r, "0", "1")).Replace(source)
		}
		p.silent = runner.source == unnamed.source
		p.nameless = p.silent || runner.source == junit.source && slices.Contains(damaged, publish)
		p.provable = p.tests[1].behaviour != refused && (runner.source != junit.source || slices.Contains(readable, publish))
		return p
	}
}

func TestGeneratedEnvironments(t *testing.T) {
	playAll(t, 4, func(r *rand.Rand) generator {
		if r.IntN(10) == 0 {
			return pick(r, languages...).suite(r)
		}
		return steps(r)
	}, (*session).varyEnvironment)
}

// varyEnvironment runs a faulty suite with and without secrets that its output happens to have, and
// then tests it as its own fix in another shell.
func (c *session) varyEnvironment() {
	var command []string
	simulate := func() (result, dir string) {
		store := c.TempDir()
		code := c.run(0, append([]string{"sim", "--seed", fmt.Sprint(c.seed), "--date", "2040-01-01", "--time", "20s", "--store", store}, command...)...)
		if dir, _ = filepath.EvalSymlinks(filepath.Join(store, "latest")); code != 1 {
			return fmt.Sprint(code), ""
		}
		return fmt.Sprint(code, lists.Map(c.findingsOf(dir), func(f finding) string { return f.ID })), dir
	}
	var dir string
	for tries := 0; dir == ""; tries++ {
		if tries == 20 {
			c.fail("no faulty build has failed")
		}
		c.install(c.generator(true))
		command = c.program.args[slices.Index(c.program.args, "--"):]
		variable := pick(c.r, "DB_PASSWORD=", "API_TOKEN=", "DECLARED=", "CI_COMMIT_TITLE=")
		value := pick(c.r, "not ok", "not ok 2 - case1", " - case", "<failure/>", `name="case`, "</testsuite>", "checkout", "wrong total", "PLANTED", "_case1", "--- FAIL")
		// The control has a value of the same length, so that the seed gives the same run.
		c.env = append([]string{"RIFT_SECRETS=DECLARED", variable + strings.Repeat("q", len(value))}, c.program.env...)
		want, _ := simulate()
		c.env[1] = variable + value
		var got string
		if got, dir = simulate(); got != want {
			c.fail(fmt.Sprintf("with a secret, the result is %s, and without it %s", got, want))
		}
	}
	c.env = pick(c.r, nil, c.env[:2], []string{"CI=false", "WORKERS=1", "MODE=slow", "API=", "CONFIG=/usr", "STRICT=no"})
	code := c.run(0, append([]string{"replay", dir, "--store", c.TempDir()}, command...)...)
	if c.Log(c.program.kind, "as its own fix: exit code", code); code != 1 && code != 2 {
		c.fail(fmt.Sprint("as its own fix, the build has exit code ", code))
	}
}
