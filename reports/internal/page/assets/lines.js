// The nodes' logs and their file calls, beside the timeline.

// A line's own time, with its name as slog, logfmt and JSON write it. The page shows the time in
// the run instead.
const stamp = /^[["]?(?:(?:time|ts|timestamp)"?[=:] ?"?)?(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d{1,9})?(?:Z| UTC| ?[+-]\d\d:?\d\d)?)["\]]?[ ,]*/;

// linkTo returns the address of a line in the node's whole log. Browsers that know text fragments
// scroll to it.
function linkTo(line) {
  const found = stamp.exec(line.text);
  return data.files[line.node] + (found ? "#:~:text=" + encodeURIComponent(found[1]).replaceAll("-", "%2D") : "");
}

// markup matches a terminal's colours, and the character that begins a line of `go test -v=test2json`.
const markup = /\\u001b\[[\d;]*m|^\\u0016/g;

// brief returns a line without its time and colours. Of the level and the message that slog writes,
// only the values stay.
function brief(text) {
  return text.replace(markup, "").replace(stamp, "").replace(/^level=(\w+) msg=(?:"((?:[^"\\]|\\.)*)"|(\S+))/, (_, level, quoted, bare) => `${level} ${quoted ?? bare}`);
}

const labelOfNode = (node) => data.around.labels[node] ?? node;
const passesNode = (item) => filters.node === "" || item.node === filters.node;

function startLines() {
  const owners = new Map(data.around.logged.map((l) => [`${l.node} ${l.at}`, opByIndex.get(l.op)]));
  if (owners.size > 0) for (const line of data.logs) line.op = owners.get(`${line.node} ${line.at}`);
  if (!byId("log-lines")) return;
  new Pane(byId("log-lines"), {
    columns: 3,
    items: () => data.logs.filter(passesNode),
    link: (line) => data.files[line.node] && linkTo(line),
    cells: (line) => [element("td", { textContent: line.node }), element("td", {}, element("code", { textContent: brief(line.text) }))],
  });
}

// callText describes a file call: "write wal/1.log, 4,096 bytes at 8,192".
function callText(c) {
  const range = c.bytes ? `, ${grouped(c.bytes)} bytes at ${grouped(c.offset ?? 0)}` : "";
  return `${c.call} ${c.file === "." ? "the data directory" : c.file}${c.to ? " to " + c.to : ""}${range}${c.error ? ": " + c.error : ""}`;
}

function startCalls() {
  if (!byId("call-rows")) return;
  const calls = data.around.calls.map((c) => ({ at: c.time, node: labelOfNode(c.node), text: callText(c), failed: Boolean(c.error), skipped: c.skipped }));
  new Pane(byId("call-rows"), {
    columns: 3,
    noun: "file calls",
    items: () => calls.filter(passesNode),
    cells: (c) => [element("td", { textContent: c.node }), element("td", { className: c.failed ? "failed" : "" }, element("code", { textContent: c.text }))],
  });
}
