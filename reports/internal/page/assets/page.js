// The page: filters, selection, the table, theme, copying and printing.

const timeline = new Timeline(byId("timeline-box"));
const filters = { violation: "", key: "", f: "", node: "", process: "", type: "", text: "" };
const controls = {};

// field returns a label with a select for one filter.
function field(name, label, options) {
  const select = element("select", { onchange: () => choose({ [name]: select.value }) });
  for (const [value, text] of options) select.append(element("option", { value, textContent: text }));
  controls[name] = select;
  return element("label", { className: "field" }, label, select);
}

const valuesOf = (name) => [...new Set(ops.map((op) => op[name]))].filter((v) => v !== "").sort(numbersFirst);

function filterField(name, label, all) {
  const values = valuesOf(name);
  return values.length > 1 ? field(name, label, [["", all], ...values.map((v) => [String(v), String(v)])]) : "";
}

function buildTools() {
  const search = element("input", { type: "search", placeholder: "value, error, #operation", size: 18, oninput: () => choose({ text: search.value }) });
  controls.text = search;
  const lanes = element("select", { onchange: () => choose({}) });
  lanes.append(element("option", { value: "process", textContent: "process" }), element("option", { value: "node", textContent: "node" }));
  const axis = element("select", { onchange: () => choose({}) });
  axis.append(element("option", { value: "time", textContent: "time" }), element("option", { value: "order", textContent: "event order" }));
  Object.assign(controls, { lanes, axis });
  byId("tools").append(
    element("label", { className: "field" }, "Lanes", lanes), element("label", { className: "field" }, "Axis", axis),
    filterField("key", "Key", "all"), filterField("f", "Function", "all"), filterField("node", "Node", "all"),
    filterField("process", "Process", "all"), filterField("type", "Outcome", "all"),
    element("label", { className: "field" }, "Search", search),
  );
  byId("zoom").append(zoomButtons(timeline.span));
}

function passes(op) {
  for (const name of ["key", "f", "node", "process", "type"]) if (filters[name] !== "" && String(op[name]) !== filters[name]) return false;
  const text = filters.text.toLowerCase();
  return text === "" || text === "#" + op.index || [op.label, op.input, op.output, op.error, op.key].some((s) => s.toLowerCase().includes(text));
}

// choose changes filters. If the violation changes, it also shows the violation's key and part of
// the run.
function choose(change) {
  Object.assign(filters, change);
  const focus = filters.violation === "" ? null : data.violations[Number(filters.violation)];
  if ("violation" in change) {
    for (const name of ["f", "node", "process", "type", "text"]) filters[name] = "";
    filters.key = focus && controls.key && valuesOf("key").includes(focus.key) ? focus.key : "";
  }
  for (const name of Object.keys(filters)) if (controls[name]) controls[name].value = filters[name];
  const list = ops.filter(passes);
  timeline.manyKeys = filters.key === "";
  timeline.show(list, { focus, lanes: controls.lanes.value, byOrder: controls.axis.value === "order" });
  if ("violation" in change) tellStory(focus);
  byId("shown").textContent = ops.length === data.ops.total ? `${grouped(list.length)} operations` : `${grouped(list.length)} of ${grouped(data.ops.total)} operations (sampled)`;
  fillTable();
  if (!("violation" in change)) showPanes();
}

// tellStory shows the story of a violation at the top of the page, and its time on the timeline.
function tellStory(focus) {
  const number = data.violations.indexOf(focus) + 1;
  byId("stories")?.classList.add("live");
  for (const story of document.querySelectorAll(".story")) story.classList.toggle("chosen", story.id === "violation-" + number);
  for (const link of document.querySelectorAll(".causes a")) {
    if (link.dataset.numbers.split(" ").includes(String(number))) link.setAttribute("aria-current", "true");
    else link.removeAttribute("aria-current");
  }
  const figure = document.querySelector(".chosen .figure");
  if (figure) figure.scrollLeft = (figure.scrollWidth - figure.clientWidth) / 2; // on a phone, the transactions first
  const load = data.phases.find((p) => p.name === "main");
  if (focus?.from >= 0) timeline.look(focus.from, focus.to);
  else if (load) timeline.look(load.from, data.length); // the set-up has no operations
  openAt(focus);
}

// fillTable lists the operations in view, for readers who cannot see the timeline.
let tableTimer = 0;
function fillTable() {
  clearTimeout(tableTimer);
  if (byId("table").open) tableTimer = setTimeout(listRows, 120);
}

function listRows() {
  const inView = timeline.list.filter((op) => {
    const end = op.completed < 0 ? Infinity : timeline.place(op.completed);
    return timeline.place(op.invoked) <= timeline.span.to && end >= timeline.span.from;
  });
  const cells = (tag, list) => element("tr", {}, ...list.map((c) => element(tag, {}, c)));
  const rows = inView.slice(0, 300).map((op) => cells("td", [
    element("a", { href: "#op-" + op.index, textContent: "#" + op.index }), op.label, op.type, op.key, String(op.process), op.node,
    duration(op.invoked), op.completed < 0 ? "never returned" : duration(op.completed - op.invoked), op.error,
  ]));
  const head = element("thead", {}, cells("th", ["operation", "call", "outcome", "key", "process", "node", "invoked at", "latency", "error"]));
  const note = inView.length > 300 ? `The first 300 of ${grouped(inView.length)} operations in view; zoom in or filter to see the rest.` : `${inView.length} operations in view.`;
  byId("rows").replaceChildren(element("table", {}, element("caption", { textContent: note }), head, element("tbody", {}, ...rows)));
}

function copyButton(text, label = "Copy") {
  const button = element("button", { type: "button", className: "copy", textContent: label });
  button.onclick = () => copy(text(), button);
  return button;
}

// followLink selects the operation or the violation that the address names.
function followLink() {
  const violation = /^#violation-(\d+)$/.exec(location.hash);
  if (violation && data.violations[violation[1] - 1]) return choose({ violation: String(violation[1] - 1) });
  const match = /^#op-(\d+)$/.exec(location.hash);
  if (!match) return;
  const op = opByIndex.get(Number(match[1]));
  byId("timeline").scrollIntoView();
  if (!op) {
    byId("detail").hidden = false;
    byId("detail").replaceChildren(element("p", { textContent: `Operation #${match[1]} is not on this page, which shows a sample. It is line ${Number(match[1]) + 1} of history.jsonl.` }));
    return;
  }
  const shows = data.violations.findIndex((v) => v.ops.includes(op.index));
  if (shows >= 0 && !timeline.proof.has(op.index)) choose({ violation: String(shows) });
  if (!passes(op)) choose({ key: "", f: "", node: "", process: "", type: "", text: "" });
  select(op);
  timeline.reveal(op);
}

function setTheme(theme) {
  if (theme === "auto") delete document.documentElement.dataset.theme;
  else document.documentElement.dataset.theme = theme;
  byId("theme").textContent = "Theme: " + theme;
  redraw();
}

function startTheme() {
  const themes = ["auto", "light", "dark"];
  let theme = "auto";
  try { // storage may be refused to a page from a file
    theme = themes.find((t) => t === localStorage.getItem("rift-theme")) ?? "auto";
  } catch {}
  setTheme(theme);
  byId("theme").onclick = () => {
    theme = themes[(themes.indexOf(theme) + 1) % themes.length];
    try {
      localStorage.setItem("rift-theme", theme);
    } catch {}
    setTheme(theme);
  };
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => redraw());
}

// linkBack links to the list of all runs, if `rift serve` shows the report: its address is then
// /runs/NAME/RUN/files/report.html.
function linkBack() {
  if (!/^https?:$/.test(location.protocol) || !/\/runs\/[^/]+\/[^/]+\/files\/[^/]+$/.test(location.pathname)) return;
  byId("back").href = "../../../../";
  byId("back").hidden = false;
}

const paperWidth = 700; // of A4 and Letter between their margins, in CSS pixels

// startPrinting unfolds sections and draws for paper before printing, and restores everything after
// it.
function startPrinting() {
  let folded = [];
  let theme;
  addEventListener("beforeprint", () => {
    folded = [...document.querySelectorAll("details:not([open])")].filter((d) => d.id !== "table" && !d.closest("#logs, #plan, #checkers")); // those would fill twenty pages
    for (const d of folded) d.open = true;
    theme = document.documentElement.dataset.theme;
    document.documentElement.dataset.theme = "light";
    redraw(paperWidth);
  });
  addEventListener("afterprint", () => {
    for (const d of folded) d.open = false;
    setTheme(theme ?? "auto");
  });
}

function startLegend() {
  const item = (type, text) => element("span", { className: "swatch" }, element("i", { className: "bar " + type }), text);
  byId("legend").append(item("ok", "ok: took effect"), item("fail", "fail: did not take effect"), item("info", "info: outcome unknown"));
  if (data.violations.length > 0) byId("legend").append(item("proof", "part of the violation"));
  if (messages.some((m) => m.inTransaction)) byId("legend").append(item("sequel", "later, in a transaction left open"));
  if (ops.some((op) => op.type === "info")) byId("legend").append(element("span", {}, "After an unknown outcome, a client continues as a new process: +2 means two more processes."));
  if (data.violations.some((v) => v.linearized.length > 0)) byId("legend").append(element("span", {}, "Small numbers show a linearization up to the violation."));
}

buildTools();
startLegend();
startMessages();
startLines();
startCalls();
timeline.onselect = select;
timeline.onfault = (band) => place(faultEvents.find((e) => e.band === band));
timeline.span.watchers.push(fillTable, followTimeline);
byId("table").addEventListener("toggle", fillTable);
choose({ violation: data.violations.length > 0 ? "0" : "" });
startPlots();
startClocks();
startRoles();
startCurves();
startTheme();
startPrinting();
for (const link of document.querySelectorAll('a[href^="#violation-"]')) {
  link.onclick = (e) => {
    e.preventDefault(); // the page stays where it is
    history.replaceState(null, "", link.getAttribute("href"));
    followLink();
  };
}
linkBack();
addEventListener("hashchange", followLink);
followLink();
