package console_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"rift/internal/browsertest"
	"rift/node"
	"rift/node/internal/nodetest"
)

// An operator uses the console of a cluster in a browser, with the keyboard alone.
type operator struct {
	*testing.T
	browser *browsertest.Browser
	home    string // the address of the first node
}

// start starts a node, which joins the first one, and returns a function that stops it.
func (o *operator) start(id string, tune func(*node.Config)) (stop func()) {
	c := nodetest.Config(id)
	if o.home != "" {
		c.Join = []string{o.home}
	}
	if tune != nil {
		tune(&c)
	}
	n, err := node.Start(c, nodetest.Host(), nodetest.Logger(o.T))
	if err != nil {
		o.Fatal(err)
	}
	if o.home == "" {
		nodetest.Found(o.T, n.Init)
	}
	stop = sync.OnceFunc(func() { _ = n.Shutdown() })
	o.Cleanup(stop)
	if o.home == "" {
		o.home = n.HTTPAddr()
		o.stored("/readyz", `"ready"`)
	}
	return stop
}

// request sends a request without the browser. A body is sent as HTML.
func (o *operator) request(method, target, body string) string {
	o.Helper()
	r, err := http.NewRequest(method, "http://"+o.home+target, strings.NewReader(body))
	if err != nil {
		o.Fatal(err)
	}
	r.Header.Set("Content-Type", "text/html")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		o.Fatal(err)
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil || method != "GET" && response.StatusCode != http.StatusOK {
		o.Fatalf("%s %s: %s %v", method, target, answer, err)
	}
	return string(answer)
}

// stored waits until the node's answer to a read contains a text.
func (o *operator) stored(target, want string) {
	o.Helper()
	nodetest.Await(o.T, target+" has "+want, func() bool { return strings.Contains(o.request("GET", target, ""), want) })
}

func (o *operator) do(actions ...chromedp.Action[chromedp.Void]) {
	o.Helper()
	o.browser.Do(o.T, actions...)
}

// open loads a page of the first node.
func (o *operator) open(target string) {
	o.Helper()
	o.do(chromedp.Navigate("http://" + o.home + target))
}

// await waits until a script yields true. Each %s in it stands for a string.
func (o *operator) await(format string, texts ...any) {
	o.Helper()
	for i := range texts {
		texts[i], _ = json.Marshal(texts[i])
	}
	script := fmt.Sprintf(format, texts...)
	for end := time.Now().Add(nodetest.Patience); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		if ok, _ := chromedp.Run(o.browser.Context, chromedp.Evaluate[bool](script, chromedp.EvalAwaitPromise)); ok {
			return
		}
	}
	o.Fatalf("in vain: %s\nthe page shows:\n%s", script, browsertest.Value(o, o.browser, chromedp.Evaluate[string]("document.body.innerText")))
}

// sees waits until the page shows each text. White space counts as one space.
func (o *operator) sees(texts ...string) {
	o.Helper()
	for _, text := range texts {
		o.await(`document.body.innerText.replace(/\s+/g, " ").includes(%s)`, text)
	}
}

func (o *operator) misses(text string) {
	o.Helper()
	o.await(`!document.body.innerText.includes(%s)`, text)
}

// focus moves the focus to the last control with a name, which the Tab key must be able to reach.
func (o *operator) focus(name string) {
	o.Helper()
	o.await(`{
		const scope = document.querySelector("dialog[open]") ?? document;
		const control = [...scope.querySelectorAll("a, button, input, select, textarea")]
			.findLast((e) => (e.ariaLabel ?? (e.labels?.[0]?.firstChild ?? e).textContent) === %s);
		control.focus();
		control.tabIndex >= 0 && document.activeElement === control
	}`, name)
}

// press presses buttons and follows links.
func (o *operator) press(names ...string) {
	o.Helper()
	for _, name := range names {
		o.focus(name)
		o.do(chromedp.KeyEvent(kb.Enter))
	}
}

// view goes to a view through the navigation.
func (o *operator) view(title string) {
	o.Helper()
	o.press(title)
	o.await(`document.querySelector("h1").textContent === %s`, title)
}

// confirm presses a button of a dialog, and waits until that has closed.
func (o *operator) confirm(name string) {
	o.Helper()
	o.await(`!!document.querySelector("dialog[open]")`)
	o.press(name)
	o.await(`!document.querySelector("dialog")`)
}

// fill takes pairs of a field's label and its new value.
func (o *operator) fill(pairs ...string) {
	o.Helper()
	for i := 0; i < len(pairs); i += 2 {
		o.focus(pairs[i])
		o.await(`document.activeElement.value = %s; true`, pairs[i+1])
	}
}

func (o *operator) logIn(user, password string) {
	o.Helper()
	o.fill("User", user, "Password", password)
	o.press("Log in")
}
