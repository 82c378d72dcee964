// Reads the data block and creates elements. Untrusted text gets into the page only as textContent.

// The block has escapes for the characters that a browser would show as boxes, or that would reverse
// the text after them. They stay spelled out.
const spelled = (escape) => (/^\\(u(00[0189]|007f|061c|200[ef]|202[a-e]|206[6-9])|[bf])/.test(escape) ? "\\" + escape : escape);
const data = JSON.parse(document.getElementById("data").textContent.replace(/\\(u....|.)/g, spelled));

// ops has the operations in the order of invocation. If completed is -1, an operation never
// returned.
const ops = data.ops.index.map((index, i) => ({
  index,
  end: data.ops.end[i],
  process: data.ops.process[i],
  f: data.ops.fs[data.ops.f[i]],
  key: data.ops.keys[data.ops.key[i]],
  node: data.ops.nodes[data.ops.node[i]],
  type: data.ops.type[i],
  invoked: data.ops.invoked[i],
  completed: data.ops.completed[i],
  label: data.ops.label[i],
  input: data.ops.input[i],
  output: data.ops.output[i],
  error: data.ops.error[i],
}));
const opByIndex = new Map(ops.map((op) => [op.index, op]));

const byId = (id) => document.getElementById(id);

// element creates an element with properties and children. A child that is a string becomes text.
function element(tag, properties = {}, ...children) {
  const e = document.createElement(tag);
  for (const [name, value] of Object.entries(properties)) {
    if (name.includes("-") || name === "for" || name === "role") e.setAttribute(name, value);
    else e[name] = value;
  }
  e.append(...children);
  return e;
}

// duration formats nanoseconds like the rest of the report.
function duration(ns) {
  if (ns === 0 || Math.abs(ns) >= 1e9) return Number((ns / 1e9).toFixed(3)) + " s";
  if (Math.abs(ns) >= 1e6) return Number((ns / 1e6).toPrecision(3)) + " ms";
  return Number((ns / 1e3).toPrecision(3)) + " µs";
}

// clock formats a time of the run, with enough digits to tell two ticks apart.
function clock(ns, step) {
  const digits = Math.min(9, Math.max(0, 9 - Math.floor(Math.log10(Math.max(1, step)))));
  return (ns / 1e9).toFixed(digits) + " s";
}

const english = new Intl.NumberFormat("en-US"); // toLocaleString would create one for each number
const grouped = (n) => english.format(n);

// numbersFirst compares names and numbers as people do: n2 comes before n10.
const numbersFirst = (a, b) => String(a).localeCompare(String(b), "en", { numeric: true });
