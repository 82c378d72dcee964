// The messages as a sequence diagram, and the way of an operation through them.

const messages = data.around.messages.map((m) => ({ ...m, from: labelOfNode(m.from), to: labelOfNode(m.to), op: opByIndex.get(m.op) }));
const messagesOf = Map.groupBy(messages.filter((m) => m.op), (m) => m.op);

// lifelines has the clients, then the nodes that they send operations to, then the others.
const lifelines = [...new Set(messages.flatMap((m) => [m.from, m.to]))].sort((a, b) => {
  const rank = (name) => (name === "clients" ? 0 : data.ops.nodes.includes(name) ? 1 : 2);
  return rank(a) - rank(b) || numbersFirst(a, b);
});

const mostInSequel = 24; // messages on one connection

// sequel has what came next on the connections that the selected operation has left in a
// transaction.
let sequel = new Set();

// leftOpen returns the last response on each connection that was still in a transaction of an
// operation when its client got the response.
function leftOpen(op) {
  const own = messagesOf.get(op) ?? [];
  const end = own.findLast((m) => m.to === "clients");
  if (!end) return [];
  const last = [...new Map(own.map((m) => [m.connection, m])).values()].filter((m) => m.inTransaction && m.to !== "clients");
  return last.filter((m) => !messages.slice(messages.indexOf(m) + 1, messages.indexOf(end) + 1).some((later) => later.skipped || later.connection === m.connection));
}

// following returns the next messages on the connection of a response, up to the end of its
// transaction or a gap in the record.
function following(response) {
  const list = [];
  for (const m of messages.slice(messages.indexOf(response) + 1)) {
    if (m.skipped || list.length === mostInSequel) break;
    if (m.connection !== response.connection) continue;
    list.push(m);
    if (m.reset || (m.response && m.name && !m.inTransaction)) break;
  }
  return list;
}

const servicesOf = (op) => [...new Set((messagesOf.get(op) ?? []).filter((m) => !m.response).map((m) => m.to))];

// route says in sentences where an operation went.
function route(op) {
  const services = servicesOf(op);
  if (services.length < 2) return [];
  const sentences = [`${services[0]} served it, and meanwhile sent requests to ${services.slice(1).join(" and ")}.`];
  for (const response of leftOpen(op)) {
    const last = following(response).findLast((m) => !m.response);
    const ended = last && /^(COMMIT|END|ROLLBACK)\b/i.exec(last.name ?? "");
    const next = ended ? ` The ${ended[1]} that followed${last.op ? " was for operation #" + last.op.index : " came at " + moment(last.at)}.` : "";
    sentences.push(`It left a transaction open on ${response.from}.${next}`);
  }
  return sentences;
}

// notes has a row for what the nodes have logged at one time for an operation.
const notes = new Map();
function notesOf(op) {
  if (!notes.has(op)) {
    const entries = Map.groupBy(data.logs.filter((l) => l.op === op), (l) => `${l.node} ${l.at}`);
    notes.set(op, [...entries.values()].map((lines) => ({ at: lines[0].at, node: lines[0].node, op, lines })));
  }
  return notes.get(op);
}

function messageText(m) {
  if (m.reset) return "connection reset";
  const text = [m.name, m.body].filter(Boolean).join("  ");
  return m.name ? text : `${grouped(m.bytes ?? 0)} bytes  ${text}`.trim();
}

// messageFacts returns what is known of a message besides its text.
function messageFacts(m) {
  const facts = [`${m.from} → ${m.to}`];
  if (data.around.recorded) facts.push(`${m.reset ? "at" : "sent at"} ${clock(m.at, 1e3)}`);
  if (m.took) facts.push(m.took < 0 ? "never arrived" : "took " + duration(m.took));
  if (m.bytes) facts.push(grouped(m.bytes) + " bytes");
  if (m.start) facts.push(`beginning with ${m.start}`);
  if (m.connection) facts.push("connection " + m.connection);
  if (m.op) facts.push("operation #" + m.op.index);
  return facts.join(", ");
}

// placeOf returns where a node's lifeline is, in percent of the diagram's width.
const placeOf = (node) => ((lifelines.indexOf(node) + 0.5) * 100) / lifelines.length;

// caption returns a text that begins at a place, or further left if it is long.
function caption(place, ...content) {
  const indent = element("i");
  indent.style.flexBasis = place + "%";
  return element("div", { className: "caption" }, indent, element("code", {}, ...content));
}

function arrowCell(m, selected) {
  const [from, to] = [placeOf(m.from), placeOf(m.to)];
  const arrow = element("div", { className: "arrow", role: "img", "aria-label": `from ${m.from} to ${m.to}` });
  arrow.classList.add(from < to ? "right" : "left", m.response ? "response" : "request");
  arrow.classList.toggle("lost", m.took < 0);
  Object.assign(arrow.style, { marginLeft: Math.min(from, to) + "%", width: Math.abs(to - from) + "%" });
  const remarks = [m.inTransaction && "in a transaction", m.took < 0 && "never arrived", sequel.has(m) && m.op && !m.response && "for #" + m.op.index].filter(Boolean);
  const text = caption(Math.min(from, to), messageText(m), remarks.length > 0 ? element("em", { textContent: "  " + remarks.join(", ") }) : "");
  const cell = element("td", { className: "diagram" }, text, arrow, selected ? element("p", { textContent: messageFacts(m) }) : "");
  cell.classList.toggle("failed", Boolean(m.failed || m.reset || m.took < 0));
  return cell;
}

function noteCell({ node, lines }, selected) {
  const texts = lines.map((l) => brief(l.text));
  const text = selected || lines.length === 1 ? texts.join("\n") : `${lines.length} lines, ending with ${texts.at(-1)}`;
  return element("td", { className: "diagram note" }, caption(placeOf(node) - 3, element("em", { textContent: "logs  " }), text));
}

const followBox = byId("follow")?.firstChild;
const follows = () => followBox?.checked && messagesOf.has(timeline.selected);

// follow offers to list only the messages of an operation.
function follow(op) {
  sequel = new Set(leftOpen(op).flatMap(following));
  if (!followBox) return;
  byId("follow").hidden = !messagesOf.has(op) || !data.around.recorded;
  if (op) byId("follow").lastChild.textContent = `Only operation #${op.index}`;
}

function startMessages() {
  if (!followBox) return;
  const box = byId("message-rows");
  box.style.setProperty("--lifelines", lifelines.length);
  if (!data.around.recorded) byId("messages-of").textContent = "only of the violations’ operations";
  followBox.onchange = () => showPanes();
  const all = () => messages.filter((m) => filters.node === "" || m.from === filters.node || m.to === filters.node);
  new Pane(box, {
    columns: 2,
    noun: "messages",
    narrowed: follows,
    items: () => (follows() ? [...messagesOf.get(timeline.selected), ...notesOf(timeline.selected), ...sequel].sort((a, b) => a.at - b.at) : all()),
    head: () => element("thead", {}, element("tr", {}, element("td"), element("th", {}, element("div", {}, ...lifelines.map((name) => element("span", { textContent: name })))))),
    cells: (item, selected) => [(item.lines ? noteCell : arrowCell)(item, selected)],
  });
}
