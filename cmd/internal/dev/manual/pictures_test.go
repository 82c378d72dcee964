package manual

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"rift/harness/need"
	"rift/internal/browsertest"
)

// A picture is a screenshot in docs/images.
type picture struct {
	setting
	background string // a command that runs while the picture is taken
	url        string
	ready      string // a JavaScript expression that is true once the page is complete
	height     int64
}

const (
	// serve hides the name of the scratch directory, which the pages would show.
	serve     = `exec unshare --mount sh -c 'mount --bind . /srv && cd /srv && exec rift serve'`
	served    = "http://127.0.0.1:7070/"
	hasCanvas = `document.querySelector("canvas") !== null`

	// load writes keys to the HTTP address $ADDRESS.
	load = `curl -s --rate 100/s -X PUT -d "$(seq 60)" "$ADDRESS/v1/kv/users/[1-99999]"`
)

// pictures returns the pictures by file name. In a URL, $RUN is the latest run.
func pictures(t *testing.T) map[string]picture {
	readme := readPage(t, "README.md").steps
	example := readme[slices.IndexFunc(readme, func(s step) bool { return s.shown != nil })].command + " || [ $? = 1 ]\n"
	report := func(run string, height int64) picture {
		return picture{setting{before: run}, serve, served + "runs/$RUN/report", hasCanvas, height}
	}
	return map[string]picture{
		"report.png": report(example, 1340),
		"etcd.png": report(`rift run --name etcd --system etcd --cluster local --nodes 3 --workload durability \
			--nemesis kill,power --rate 100 --time 30s --seed 1`, 960),
		"redis.png": report(`rift run --name redis --system redis --cluster local --nodes 1 --workload set \
			--plan docs/examples/power.plan --rate 1000 --time 20s --seed 1 || [ $? = 1 ]`, 860),
		"serve.png": {
			setting{before: "rift soak --cluster sim --name night --nemesis kill,partition --runs 4 --run-time 10s --seed 1\n" + example},
			serve, served, `document.querySelector("tbody tr") !== null`, 860,
		},
		"node-console.png": {
			setting{before: runningCluster + "ADDRESS=127.0.0.1:8001", after: stopCluster},
			load, "http://127.0.0.1:8001/", `/in the last 1\d s/.test(document.body.innerText)`, 720,
		},
		"gateway.png": {
			setting{before: `sed 's|splits: .*|splits: [orders/, sessions/, users/]\n  flags: [-move-rate, 1MiB]|' docs/examples/sharded.yaml >config.yaml
				clusterctl start
				ADDRESS=127.0.0.1:8080
				seq 40000 >value # the sessions take half a minute to move
				curl -sS -X PUT --data-binary @value "$ADDRESS/v1/kv/{carts/a,orders/a,sessions/a,sessions/b,sessions/c,users/a}[1-50]"
				curl -fsS "$ADDRESS/v1/shards/move" -d '{"key": "sessions/", "to": "g2"}'`, after: stopCluster},
			load, "http://127.0.0.1:8080/", `/Operations\/s\n\d/.test(document.body.innerText) && document.body.innerText.includes("copying")`, 760,
		},
	}
}

func TestEveryPictureCanBeRegenerated(t *testing.T) {
	files, err := os.ReadDir(filepath.Join(repository, "docs/images"))
	must(t, err)
	all := pictures(t)
	for _, f := range files {
		if _, ok := all[f.Name()]; !ok {
			t.Errorf("docs/images/%s is not among the pictures", f.Name())
		}
	}
}

func TestPictures(t *testing.T) {
	need.Asked(t, *takePictures, "-pictures")
	need.Root(t, "creating a network namespace")
	for name, p := range pictures(t) {
		t.Run(name, func(t *testing.T) {
			sh := newShell(t)
			p.prepare(t, sh)
			run, _ := os.Readlink(filepath.Join(sh.dir, "store/latest")) // a console has none
			background := sh.start(t, p.background)
			background.await(t, func() bool { return background.output(t) != "" })

			b := browsertest.Start(t, nil)
			b.Do(t, chromedp.EmulateViewport(1280, p.height), browsertest.Medium("screen", "light"),
				chromedp.Navigate(strings.ReplaceAll(p.url, "$RUN", run)),
				chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`new Promise(function check(done) {
					requestAnimationFrame(() => (%s) ? requestAnimationFrame(() => done(true)) : check(done));
				})`, p.ready), chromedp.EvalAwaitPromise))
			png := browsertest.Value(t, b, chromedp.CaptureScreenshot())
			must(t, os.WriteFile(filepath.Join(repository, "docs/images", name), png, 0o644))
		})
	}
}
