// The cursor, which the timeline and the panes share. Selecting something in one of them moves the
// others to its time.

// cursor has the selected item, its time, and the pane in which the reader has selected it. All are
// null while nothing is selected; the panes then follow the timeline.
const cursor = { item: null, at: null, pane: null };

const endOf = (op) => (op.completed < 0 ? op.invoked : op.completed);

// Events are the rows that all panes have. Their field `event` says what they are.
const faultEvents = data.bands.flatMap((band) => [
  { at: band.from, text: band.label + " injected", event: "fault", band },
  ...(band.to > band.from ? [{ at: band.to, text: band.label + " healed", event: "fault", band }] : []),
]);

const opEvents = new Map();
function eventOf(op) {
  if (!opEvents.has(op)) opEvents.set(op, { at: endOf(op), op });
  const marked = timeline.focus?.marks.find((m) => m.op === op.index);
  const wrong = timeline.stuck.has(op.index) || marked?.kind === "violation";
  const text = `#${op.index} ${labelOf(timeline.focus, op)}  ${op.type}${op.node ? " on " + op.node : ""}`;
  return Object.assign(opEvents.get(op), { text, event: wrong ? "wrong" : "proof", why: marked?.text });
}

// itemOf returns the event that a mark stands for.
function itemOf(mark) {
  if (opByIndex.has(mark.op)) return eventOf(opByIndex.get(mark.op));
  if (mark.kind === "fault") return faultEvents.find((e) => e.band.id === mark.fault && e.at === mark.at);
  return (mark.item ??= { at: mark.at, text: mark.label, event: mark.kind === "hold" ? "fault" : "wrong", why: mark.text });
}

// eventsOf returns the events in a period: the faults, the marks, and the emphasised operations.
function eventsOf([from, to]) {
  const emphasised = [...timeline.proof].map((index) => opByIndex.get(index)).concat(timeline.selected).filter(Boolean);
  const all = new Set([...faultEvents, ...(timeline.focus?.marks.map(itemOf) ?? []), ...emphasised.map(eventOf)]);
  return [...all].filter((e) => (e.at >= from && e.at <= to) || e === cursor.item || (e.op && e.op === timeline.selected));
}

// chosenTime returns the time of the selected operation, or else what the timeline shows.
function chosenTime() {
  const op = timeline.selected;
  return op ? [op.invoked, endOf(op)] : [timeline.instant(timeline.span.from), timeline.instant(timeline.span.to)];
}

// cursorTime returns the time that the panes scroll to.
function cursorTime() {
  if (cursor.at !== null) return cursor.at;
  const [from, to] = chosenTime();
  const when = timeline.focus?.from >= 0 ? timeline.focus.when : -1;
  return when >= from && when <= to ? when : from;
}

// place puts the cursor on an item, or removes it, and shows that everywhere.
function place(item, pane = null) {
  const op = sequel.has(item) || (item?.event && !item.op && pane && follows()) ? timeline.selected : (item?.op ?? null);
  Object.assign(cursor, { item, at: item?.at ?? null, pane });
  timeline.selected = op;
  timeline.cursor = cursor.at;
  follow(op);
  timeline.surface.draw();
  showDetail();
  showPanes();
  const marks = timeline.focus?.marks ?? [];
  for (const button of byId("marks")?.children ?? []) button.setAttribute("aria-pressed", itemOf(marks[button.value]) === item);
}

// moveTo selects an item for the reader: the timeline moves to it, and the address names its
// operation.
function moveTo(item, pane) {
  place(item, pane);
  if (item.op) {
    history.replaceState(null, "", "#op-" + item.op.index);
    timeline.reveal(item.op);
  }
  timeline.revealTime(item.at);
}

// select selects an operation, or nothing.
function select(op) {
  place(op ? eventOf(op) : null);
  if (!op) return;
  history.replaceState(null, "", "#op-" + op.index);
  byId("detail").scrollIntoView({ block: "nearest" });
}

let panesTimer = 0;
function showPanes() {
  clearTimeout(panesTimer);
  for (const pane of Pane.all) pane.show();
  const [from, to] = chosenTime();
  const of = timeline.selected ? `around operation #${timeline.selected.index}` : cursor.at !== null ? `around ${moment(cursor.at)}` : `${moment(from)} to ${moment(to)}`;
  if (byId("lines-of")) byId("lines-of").textContent = of;
}

// followTimeline moves the panes once the timeline has come to rest, unless something is selected.
function followTimeline() {
  clearTimeout(panesTimer);
  if (cursor.at === null) panesTimer = setTimeout(showPanes, 80);
}

// openAt offers the marks of a violation in the order of time, and selects the first in its list.
function openAt(focus) {
  const marks = focus?.marks ?? [];
  const buttons = marks.map((mark, i) => {
    const button = element("button", { type: "button", className: mark.kind, value: i, onclick: () => moveTo(itemOf(mark)) });
    button.append(element("span", { textContent: moment(mark.at) }), ` ${mark.kind === "violation" ? "✗ " : ""}${mark.label}`);
    return button;
  });
  byId("marks")?.replaceChildren(...buttons.sort((a, b) => marks[a.value].at - marks[b.value].at));
  if (byId("check")) {
    byId("check").hidden = !focus?.check;
    if (focus?.check) byId("check").replaceChildren(`The check ${focus.check.name} reads `, element("code", { textContent: focus.check.reads }));
  }
  const first = marks.length > 0 ? itemOf(marks[0]) : null;
  if (followBox) followBox.checked = servicesOf(first?.op).length > 1;
  place(first);
  if (first?.op) timeline.revealRow(first.op);
}
