// Shows the details of what is selected.

function showDetail() {
  const { item } = cursor;
  const box = byId("detail");
  box.hidden = !item;
  if (!item) return;
  const op = timeline.selected;
  const [title, ...content] = op ? describeOperation(op) : describeItem(item);
  const close = element("button", { type: "button", textContent: "Close", onclick: () => select(null) });
  const link = op ? copyButton(() => new URL("#op-" + op.index, location.href).href, "Copy link") : "";
  box.replaceChildren(element("div", { className: "row" }, element("h3", { textContent: title, title }), link, close), ...content);
}

// describeItem returns the title and the content for something that belongs to no operation.
function describeItem(item) {
  const text = (s) => (s ? element("pre", { textContent: s }) : "");
  const at = clock(item.at, 1e3);
  if (item.band) return [`Fault ${item.band.id}: ${item.band.label}`, element("p", { className: "lined", textContent: `${moment(item.band.from)} to ${moment(item.band.to)}, ${item.band.evidence}` })];
  if (item.event) return [`At ${at}: ${item.text}`, text(item.why), faultsIn(item.at, item.at)];
  if (item.from) return [`Message from ${item.from} to ${item.to}`, text(messageText(item)), faultsIn(item.at, item.at)];
  return [`${item.node} at ${at}`, text(item.text), faultsIn(item.at, item.at)];
}

// describeOperation returns the title and the content for an operation.
function describeOperation(op) {
  const position = timeline.order.get(op.index);
  const facts = [
    ["outcome", op.type + (op.error ? ": " + op.error : "")], ["function", op.f], ["key", op.key], ["input", op.input],
    ["output", op.type !== "ok" && op.output === op.input ? "" : op.output],
    ["process", String(op.process)], ["node", op.node], ["invoked", clock(op.invoked, 1e3)],
    ["completed", op.completed < 0 ? "never" : `${clock(op.completed, 1e3)}, after ${duration(op.completed - op.invoked)}`],
    ["in history.jsonl", op.end < 0 ? `line ${op.index + 1}` : `lines ${op.index + 1} and ${op.end + 1}`],
    ["linearization order", timeline.stuck.has(op.index) ? "cannot linearize" : position ? String(position) : ""],
  ];
  const list = element("dl", { className: "facts" });
  for (const [name, value] of facts) if (value) list.append(element("div", {}, element("dt", { textContent: name }), element("dd", { textContent: value })));
  const story = [eventOf(op).why, ...route(op)].filter(Boolean).join(" ");
  return [`Operation #${op.index}: ${op.label}`, story ? element("p", { textContent: story }) : "", list, faultsIn(op.invoked, endOf(op))];
}

// faultsIn returns a paragraph with the faults that were active in a period.
function faultsIn(from, to) {
  const faults = data.bands.filter((b) => b.from <= to && b.to >= from).map((b) => b.label);
  return element("p", { textContent: faults.length > 0 ? `Active faults: ${faults.join("; ")}.` : "No fault was active." });
}
