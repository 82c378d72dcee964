// Numbers, keys and values as people read and type them. Keys may be any bytes, so the page keeps
// them in Uint8Arrays.

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

const formatCount = (n) => (present(n) ? Math.round(n).toLocaleString("en-US") : "–");
const plural = (n, noun) => `${formatCount(n)} ${noun}${n === 1 ? "" : "s"}`;
const hex = (byte) => byte.toString(16).padStart(2, "0");
const shorten = (text, max) => (text.length > max ? `${text.slice(0, max)}…` : text);

function formatSize(n) {
  if (!present(n)) return "–";
  if (n < 1024) return `${n} B`;
  const power = Math.min(4, Math.floor(Math.log2(n) / 10));
  return `${(n / 1024 ** power).toFixed(1)} ${" KMGT"[power]}iB`;
}

// toBytes decodes a string of the API, whose encoding is "base64" or missing.
function toBytes(text, encoding) {
  if (encoding !== "base64") return encoder.encode(text);
  return Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
}

const toBase64 = (bytes) => btoa(Array.from(bytes, (b) => String.fromCharCode(b)).join(""));
const keyOf = (item) => toBytes(item.key, item.key_encoding);
const valueOf = (item) => toBytes(item.value, item.encoding);

// formatKey returns a key as text that parseKey reads back. Bytes that are invisible or not UTF-8
// become \xNN, and a backslash is doubled.
function formatKey(bytes) {
  const escape = (byte) => (byte === 0x5c ? "\\\\" : `\\x${hex(byte)}`);
  try {
    return decoder.decode(bytes).replace(/[\\\p{C}]|(?! )\p{Z}|^ | $/gu,
      (c) => Array.from(encoder.encode(c), escape).join(""));
  } catch {
    const printable = (b) => b > 0x20 && b < 0x7f && b !== 0x5c;
    return Array.from(bytes, (b) => (printable(b) ? String.fromCharCode(b) : escape(b))).join("");
  }
}

function parseKey(text) {
  return Uint8Array.from(text.split(/(\\\\|\\x[0-9a-fA-F]{2})/).flatMap((part, i) => {
    if (i % 2 === 0) return [...encoder.encode(part)];
    return part === "\\\\" ? 0x5c : parseInt(part.slice(2), 16);
  }));
}

// prefixEnd returns the first key after all that have a prefix. It is empty if there is none.
function prefixEnd(prefix) {
  const end = prefix.slice(0, prefix.findLastIndex((b) => b < 0xff) + 1);
  if (end.length > 0) end[end.length - 1]++;
  return end;
}

// describeRange describes the keys from one up to another. An empty to means no end.
function describeRange(from, to) {
  const first = code(formatKey(from));
  if (from.length + to.length === 0) return "all keys";
  if (to.join() === [...from, 0].join()) return ["key ", first];
  if (to.join() === prefixEnd(from).join()) return ["prefix ", first];
  return ["from ", first, to.length > 0 && [" to ", code(formatKey(to))]];
}

// valueText returns an item's value as it is, or with escapes if it is not UTF-8.
const valueText = (item) => (item.encoding ? formatKey(valueOf(item)) : item.value);

// valuePreview returns the start of an item's value on one line.
function valuePreview(item) {
  const start = { ...item, value: item.value.slice(0, 120) }; // base64 needs a multiple of 4
  return code(shorten(valueText(start), 80).replace(/\s+/g, " "));
}
