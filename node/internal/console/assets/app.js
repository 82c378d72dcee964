// Navigation and refreshing. The fragment of the URL names the view and has its parameters.

// views maps names to views. A view has:
//
//   render(parameters, visit)  loads its data and returns its elements
//   title     its name in the navigation; or else
//   parent    the name of the view that it belongs to
//   interval  the time between refreshes in ms, if it refreshes by itself
//   public    true if it needs no login
//
// A visit lasts until the user navigates. Its signal is aborted then. Views may keep state in it.
const views = new Map();
const home = sharded ? "shards" : "cluster";

const main = document.querySelector("main");
const problem = document.querySelector("#problem");
const retryInterval = 2000; // ms

let leaving; // aborts the visit's signal
let visit;
let refreshTimer;
let refreshes = 0;

const address = (name, parameters) => `#${name}${queryString(parameters)}`;
const link = (text, name, parameters) => h("a", { href: address(name, parameters) }, text);

// go shows a view. If it is shown already, it is loaded again.
function go(name, parameters) {
  const before = location.hash;
  location.hash = address(name, parameters);
  if (location.hash === before) navigate();
}

function navigate() {
  const [, name, query] = location.hash.match(/^#?([^?]*)(.*)$/);
  const first = !visit;
  leaving?.abort();
  leaving = new AbortController();
  visit = {
    name: views.has(name) ? name : home,
    parameters: Object.fromEntries(new URLSearchParams(query)),
    signal: leaving.signal,
  };
  update(main, note("Loading…"));
  if (!first) main.focus({ preventScroll: true });
  refresh();
}

// refresh loads the current view and shows it, unless a later refresh has begun by then.
async function refresh() {
  clearTimeout(refreshTimer);
  const turn = ++refreshes;
  let view = views.get(visit.name);
  let content, error;
  try {
    await loadSession();
    if (turn !== refreshes) return;
    showHeader(view.parent ?? visit.name);
    if (needsLogin() && !view.public) view = views.get("login");
    content = await view.render(visit.parameters, visit);
  } catch (thrown) {
    error = thrown;
  }
  if (turn !== refreshes) return;
  if (error) showProblem(error);
  else showContent(content);
  const interval = error && !isRefusal(error) ? retryInterval : view.interval;
  if (interval && !document.hidden) refreshTimer = setTimeout(refresh, interval);
}

// isRefusal reports whether an error is due to the request, so that repeating it does not help.
const isRefusal = (error) =>
  ["bad_request", "permission_denied", "too_large", "revision_compacted", "revision_future"]
    .includes(error.code);

function showContent(content) {
  update(problem);
  update(main, content);
  if (!visit.loaded) main.querySelector("[autofocus]")?.focus();
  visit.loaded = new Date();
}

function showProblem(error) {
  const age = visit.loaded && `. The page shows the state at ${visit.loaded.toLocaleTimeString()}.`;
  update(problem, error.message, age);
  if (!visit.loaded) update(main);
}

function showHeader(current) {
  const tabs = [...views].filter(([, view]) => view.title).map(([name, view]) =>
    h("a", { href: address(name), "aria-current": name === current && "page" }, view.title));
  document.title = `${views.get(current).title ?? "Log in"} · Rift ${server} ${location.host}`;
  update(document.querySelector("header"), h("strong", {}, `Rift ${server}`), h("nav", {}, tabs), account());
}

addEventListener("DOMContentLoaded", navigate);
addEventListener("hashchange", navigate);
document.addEventListener("visibilitychange", () => document.hidden || refresh());
