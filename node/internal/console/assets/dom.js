// Elements. Strings only ever become text nodes or attribute values, never markup.

const svgTags = new Set(["svg", "polyline", "polygon"]);
const handlers = ["onclick", "onsubmit"];

const present = (value) => value !== undefined && value !== null && value !== false;

// h returns an element. Attributes and children that are undefined, null or false are left out.
function h(tag, attributes, ...children) {
  const element = svgTags.has(tag)
    ? document.createElementNS("http://www.w3.org/2000/svg", tag)
    : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (handlers.includes(name)) element[name] = value;
    else if (present(value)) element.setAttribute(name, value);
  }
  element.append(...children.flat(Infinity).filter(present));
  return element;
}

// identity tells elements apart that must not be turned into each other: fields, since they hold
// what was typed, and buttons, since the focus must not pass to another action.
const identity = (node) =>
  [node.nodeName, node.name, node instanceof HTMLButtonElement && (node.ariaLabel ?? node.textContent)].join();

// update gives an element new children. It changes only what differs, so that the focus, the
// selection and typed text survive a refresh.
function update(parent, ...children) {
  const wanted = [...h("div", {}, children).childNodes];
  wanted.forEach((next, i) => {
    let old = parent.childNodes[i];
    while (old && identity(old) !== identity(next)) old = old.nextSibling;
    if (!old) {
      parent.insertBefore(next, parent.childNodes[i] ?? null);
      return;
    }
    while (parent.childNodes[i] !== old) parent.childNodes[i].remove();
    if (old instanceof Element) updateElement(old, next);
    else if (old.data !== next.data) old.data = next.data;
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

function updateElement(old, next) {
  for (const name of old.getAttributeNames()) {
    if (!next.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  for (const name of handlers) old[name] = next[name];
  update(old, [...next.childNodes]);
}

const code = (text) => h("code", {}, text);
const small = (text) => h("small", {}, text);
const note = (...children) => h("p", { class: "quiet" }, children);
const row = (...children) => h("div", { class: "row" }, children);
const badge = (text, tone = "") => h("span", { class: `badge ${tone}` }, text);
const banner = (text, tone) => h("p", { class: `banner ${tone}` }, text);
const heading = (tag, title, ...actions) =>
  h("div", { class: "heading" }, h(tag, {}, title), row(actions));

// button returns a button. The subject tells screen readers which row of a table it acts on.
function button(label, onclick, { style, subject } = {}) {
  const name = subject && `${label}: ${subject}`;
  return h("button", { type: "button", class: style, "aria-label": name, onclick }, label);
}

// facts returns a tile for each [name, value, detail].
function facts(...list) {
  return h("dl", { class: "facts" }, list.filter(Boolean).map(([name, value, detail]) =>
    h("div", {}, h("dt", {}, name), h("dd", {}, value, detail && small(detail)))));
}

// table returns a row for each item, or the text empty if there are none. A column is
// [title, function that returns an item's cell, class].
function table(items, empty, ...columns) {
  if (items.length === 0) return h("p", { class: "card quiet" }, empty);
  const head = ([title, , style]) =>
    h("th", { scope: "col", class: style, "aria-label": title ? null : "Actions" }, title);
  const cells = (item) => columns.map(([title, cell, style]) =>
    h("td", { class: style, "data-label": title }, cell(item)));
  return h("table", {},
    h("thead", {}, h("tr", {}, columns.map(head))),
    h("tbody", {}, items.map((item) => h("tr", {}, cells(item)))));
}

// field returns a labelled input: a text area if it has rows, a list if it has options.
function field(label, name, { value = "", hint, options, ...rest } = {}) {
  const attributes = { name, autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...rest };
  const option = (text) => h("option", { selected: text === value }, text);
  let input;
  if (options) input = h("select", attributes, options.map(option));
  else if (rest.rows) input = h("textarea", attributes, value);
  else input = h("input", { ...attributes, value });
  return h("label", {}, label, input, hint && small(hint));
}

// form returns a form that calls submit with the values of its fields. It shows what submit
// throws, and cannot be submitted again while submit runs.
function form(style, submit, ...children) {
  async function onsubmit(event) {
    event.preventDefault();
    const element = event.currentTarget;
    if (element.ariaBusy) return;
    element.ariaBusy = "true";
    update(element.lastChild);
    try {
      await submit(Object.fromEntries(new FormData(element)));
    } catch (error) {
      update(element.lastChild, error.message);
      element.lastChild.scrollIntoView({ block: "nearest" });
    }
    element.ariaBusy = null;
  }
  return h("form", { class: style, onsubmit }, children, h("p", { class: "banner bad", role: "alert" }));
}
