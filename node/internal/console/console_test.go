package console_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"rift/harness/need"
	"rift/internal/browsertest"
	"rift/node"
	"rift/node/internal/nodetest"
)

func TestConsole(t *testing.T) {
	need.Full(t)
	b := browsertest.Start(t, nil) // slow, so the subtests share it
	for _, test := range []struct {
		name string
		run  func(*operator)
	}{
		{"members", manageMembers},
		{"maintenance", maintain},
		{"shards", manageShards},
		{"keys", editKeys},
		{"odd keys", editOddKeys},
		{"pages", turnPages},
		{"leases", manageLeases},
		{"access", manageAccess},
		{"markup stays text", showMarkup},
		{"other pages", visitOtherPages},
	} {
		t.Run(test.name, func(t *testing.T) {
			o := &operator{T: t, browser: b}
			defer o.do(chromedp.Navigate("about:blank"))
			o.do(chromedp.EmulateViewport(1200, 800))
			b.Forget()
			test.run(o)
		})
	}
}

func manageMembers(o *operator) {
	patient := func(c *node.Config) { // the leader must not change by itself on a busy machine
		c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout = time.Second, time.Second, time.Second
		c.Learner = c.ID == "n3"
	}
	stop1 := o.start("n1", patient)
	stop2 := o.start("n2", patient)
	stop3 := o.start("n3", patient)
	o.open("/")
	o.sees("Leader n1", "follower", "learner", "All members are reachable")
	o.press("Promote: n3")
	o.confirm("Promote")
	o.misses("learner")
	o.press("Make leader: n2")
	o.confirm("Make leader")
	o.sees("Leader n2")
	o.focus("Remove: n3")
	stop3()
	o.sees("n3 is not responding", "silent")
	o.await(`document.activeElement.ariaLabel === "Remove: n3"`) // refreshing keeps the focus
	o.press("Remove: n3")
	o.confirm("Remove")
	o.sees("All members are reachable")
	o.browser.NoProblems(o)
	stop2()
	o.sees("cannot reach a leader")
	stop1()
	o.sees("This node is not responding. The page shows the state at")
}

func maintain(o *operator) {
	o.start("n1", func(c *node.Config) { c.QuotaBytes = 1 << 20 })
	o.open("/")
	o.sees("No alarms")
	o.request("PUT", "/v1/kv/k", strings.Repeat("x", 1<<20))
	o.request("DELETE", "/v1/kv/k", "")
	o.sees("the data has reached its quota")
	o.press("Compact")
	o.fill("Oldest revision to keep", "2")
	o.confirm("Compact")
	o.sees("No alarms")
	o.await(`fetch("v1/kv").then(() => /peak [1-9]/.test(document.body.innerText))`)

	dir := o.TempDir()
	o.do(chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, browser.SetDownloadBehavior, browser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: dir})
		return err
	}))
	o.press("Back up")
	o.confirm("Download")
	nodetest.Await(o.T, "a whole backup", func() bool {
		_, err := node.VerifyBackup(filepath.Join(dir, "rift-2.backup"))
		return err == nil
	})
	o.browser.NoProblems(o)
}

func editKeys(o *operator) {
	o.start("n1", nil)
	o.open("/")
	o.press("Keys", "New key")
	o.do(chromedp.KeyEvent("a/b" + kb.Tab + "one"))
	o.confirm("Save")
	o.sees("1 created one")

	o.press("Edit")
	o.request("PUT", "/v1/kv/a/b", "theirs")
	o.fill("Value", "mine")
	o.press("Save")
	o.sees("The key has changed since you opened it", "2 version 2 theirs")
	o.do(chromedp.KeyEvent(kb.Escape))
	o.await(`document.activeElement.textContent === "Edit"`)

	o.press("Delete")
	o.do(chromedp.KeyEvent(kb.Enter)) // cancels
	o.await(`!document.querySelector("dialog")`)
	o.stored("/v1/kv/a/b", "theirs")
	o.press("Delete")
	o.confirm("Delete")
	o.sees("This key does not exist", "3 deleted")
	o.press("1")
	o.sees("As of revision 1. Show the latest one")

	o.press("Keys", "Transaction")
	o.fill("JSON", `{"then":[{"op":"put","key":"t","value":"done"}]}`)
	o.press("Run")
	o.sees("The comparisons held")
	o.confirm("Close")
	o.sees("t done")
}

// editOddKeys checks that saving a key unchanged keeps every byte of it and its value.
func editOddKeys(o *operator) {
	o.start("n1", nil)
	o.open("/")
	for _, test := range []struct{ key, shown, value string }{
		{"\xff\x00k", `\xff\x00k`, "\x00\xfe"},
		{`/a//../\x41?#%+é `, `/a//../\\x41?#%+é\x20`, "a\r\nb"},
		{"a\u202eb", `a\xe2\x80\xaeb`, "\n\ufeffé\n"},
	} {
		target := "/v1/kv/" + url.PathEscape(test.key)
		o.request("PUT", target, test.value)
		o.view("Keys")
		o.press(test.shown, "Edit")
		o.confirm("Save")
		o.stored(target, `"version":2`)
		o.stored(target, "text/html")
		if got := o.request("GET", target+"?raw=true", ""); got != test.value {
			o.Errorf("%q: %q became %q", test.key, test.value, got)
		}
	}
	o.press("Keys", "New key")
	o.fill("Key", "..")
	o.press("Save")
	o.sees("A browser cannot address")
	o.browser.NoProblems(o)
}

func turnPages(o *operator) {
	o.start("n1", nil)
	for i := range 51 {
		o.request("PUT", fmt.Sprintf("/v1/kv/p/%02d", i), "v")
		o.request("PUT", "/v1/kv/q", "v")
	}
	o.open("/#key?key=q")
	o.press("Older changes")
	o.sees("As of revision 3", "2 created v")
	o.press("Keys")
	o.fill("Prefix", "p/")
	o.press("Show")
	o.sees("Delete prefix")
	o.press("Next page")
	o.sees("p/50", "1 key at")
	o.press("Delete prefix")
	o.sees("That is 51 keys")
	o.confirm("Delete")
	o.sees("Deleted 51 keys")
	o.stored("/v1/kv", `"count":1,`)
	o.browser.NoProblems(o)
}

// grantLease grants a lease, and returns its id.
func (o *operator) grantLease() string {
	o.press("Leases", "Grant a lease")
	o.fill("Time to live", "1h")
	o.confirm("Grant")
	o.sees("1h0m0s")
	return browsertest.Value(o, o.browser, chromedp.Evaluate[string](`document.querySelector("td").textContent`))
}

func manageLeases(o *operator) {
	o.start("n1", nil)
	o.open("/")
	id := o.grantLease()
	o.request("PUT", "/v1/kv/lock%FF?lease="+id, "v")
	o.press("Renew: " + id)
	o.confirm("Renew")
	o.press(`lock\xff`, "Edit")
	o.confirm("Save") // keeps the lease
	o.sees("version 2")
	o.press(id, "Revoke: "+id)
	o.confirm("Revoke")
	o.stored("/v1/kv", `"count":0,`)
	o.browser.NoProblems(o)
}

func manageAccess(o *operator) {
	o.start("n1", nil)
	o.request("PUT", "/v1/kv/home/ann/note", "hers")
	o.request("PUT", "/v1/kv/secret", "classified")
	o.open("/#access")
	o.press("New role")
	o.fill("Name", "home", "Permissions", "read home/")
	o.press("Save")
	o.sees("is not a permission")
	o.fill("Permissions", "read prefix home/{user}/\nwrite key a\\x20b\nwrite from c to d")
	o.confirm("Save")
	o.press("Edit: home")
	o.confirm("Save")
	o.stored("/v1/auth/roles", `[{"prefix":"home/{user}/","access":"read"},{"key":"a b","access":"write"},{"from":"c","to":"d","access":"write"}]`)
	for _, user := range []string{"ann", "root"} {
		o.press("New user")
		o.fill("Name", user, "Password", "pw", "Password again", "pw", "Roles", "root")
		o.confirm("Save")
	}
	o.press("Roles: ann")
	o.fill("Roles", "home")
	o.confirm("Save")
	o.browser.NoProblems(o) // from here on, the browser logs requests that get a 401
	o.press("Turn authentication on")
	o.confirm("Turn on")
	o.press("Cluster")
	o.sees("Leader n1")
	o.misses("Compact")

	o.press("Keys")
	o.logIn("ann", "wrong")
	o.sees("wrong user or password")
	o.logIn("ann", "pw")
	o.press("home/ann/note", "Delete", "Delete")
	o.sees(`"ann" may not`)
	o.do(chromedp.KeyEvent(kb.Escape))
	o.await(`location.hash = "key?key=secret"; true`)
	o.sees(`"ann" may not read the keys from "secret"`)
	o.grantLease()
	o.sees("Listing all leases requires the root role")
	o.press("Access", "Change password")
	o.fill("Password", "new", "Password again", "new")
	o.confirm("Save")
	o.sees("Your session has ended")
	o.logIn("ann", "new")
	o.press("Log out")
	o.await(`sessionStorage.length + localStorage.length + document.cookie.length === 0`)

	o.logIn("root", "pw")
	for _, step := range [][2]string{
		{"Sign out: ann", "Sign out"}, {"Delete: ann", "Delete"}, {"Delete: home", "Delete"}, {"Turn authentication off", "Turn off"},
	} {
		o.press(step[0])
		o.confirm(step[1])
	}
	o.stored("/v1/auth/users", `[{"user":"root"`)
	o.stored("/v1/auth/roles", `[]`)
}

// showMarkup puts markup wherever clients can, and reads each view on a small phone.
func showMarkup(o *operator) {
	const markup = `"><i>x</i><script>alert(1)</script>`
	key := markup + strings.Repeat("W", 100)
	o.start("n1", nil)
	o.do(chromedp.EmulateViewport(320, 640))
	check := func(text string) {
		o.Helper()
		o.sees(text)
		o.await(`document.querySelectorAll("i, script").length === 1`)
		o.await(`[...document.querySelectorAll("html, dialog")].every((e) => e.scrollWidth <= e.clientWidth)`)
	}
	o.open("/")
	check("Members")
	id := o.grantLease()
	o.press("Watches")
	o.fill("Follow the changes of a prefix", markup)
	o.press("Follow")
	check("prefix " + markup)
	o.request("PUT", "/v1/kv/"+url.PathEscape(key)+"?lease="+id, markup)
	o.request("PUT", "/v1/auth/roles/r", fmt.Sprintf(`{"permissions":[{"key":%q,"access":"read"}]}`, key))
	check(key + " " + markup)
	for _, view := range []string{"Leases", "Access", "Keys"} {
		o.view(view)
		check(key)
	}
	o.press(key, "Edit")
	o.fill("Content type", markup)
	check("Edit " + key)
	o.confirm("Save")
	check("35 B " + markup)
	o.stored("/v1/watches", `"watches":[]`) // leaving the view has ended its watch
	o.browser.NoProblems(o)
}

// visitOtherPages checks what the browser enforces.
func visitOtherPages(o *operator) {
	o.start("n1", nil)
	o.request("PUT", "/v1/kv/page", `<p>stored</p><script>document.title = "ran"</script>`)
	o.open("/v1/kv/page?raw=true")
	o.sees("stored")
	o.await(`origin === "null" && document.title === ""`)

	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<html><form method="post" action="http://%s/key/k"><button>Send</button></form>`, o.home)
	}))
	defer other.Close()
	o.open("/")
	o.await(`try { document.body.innerHTML = "<i>"; false } catch { true }`)
	o.await(`fetch(%s, {mode: "no-cors"}).then(() => false, () => true)`, other.URL)
	o.do(chromedp.Navigate(other.URL))
	o.press("Send")
	o.sees("only this node's own console may write")
	o.stored("/v1/kv/k", "key_not_found")
}
