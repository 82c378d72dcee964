// Two services on Redis: prices behind a cache, and seats that are sold under a lock.
// Rift expands this file as a template, so each dollar sign before a name is doubled.
const http = require("http");
const net = require("net");

const fixed = process.env.FIXED === "yes";

// connect returns a function that sends one command to a Redis server. Replies must be scalars.
function connect(host) {
  const idle = [];
  return (...words) =>
    new Promise((resolve, reject) => {
      const socket = idle.pop() || net.connect(6379, host);
      socket.removeAllListeners("data").removeAllListeners("error").removeAllListeners("close");
      socket.on("error", reject).on("close", () => {
        idle.splice(0, idle.length, ...idle.filter((other) => other !== socket));
        reject(new Error("connection closed"));
      });
      socket.once("data", (data) => {
        const [head, body] = data.toString().split("\r\n");
        idle.push(socket);
        if (head[0] === "-") return reject(new Error(head));
        resolve(head.length > 2 && head.slice(1) === "-1" ? null : body || head.slice(1));
      });
      socket.write(`*$${words.length}\r\n` + words.map((w) => `\x24$${String(w).length}\r\n$${w}\r\n`).join(""));
    });
}

const db = connect(process.env.REDIS);
const cache = connect(process.env.CACHE);

// A price is stored under a new key for each change, so the cache can hold that key for ever. The
// mistake is to cache the name of the current key too, and to drop that as an afterthought.
async function setPrice(product, price) {
  await db("SET", `value:$${price}`, price);
  if (fixed) return db("SET", `current:$${product}`, `value:$${price}`);
  await db("SET", `current:$${product}`, `value:$${price}`);
  await cache("DEL", `current:$${product}`).catch(() => {});
}

async function cached(key) {
  const hit = await cache("GET", key).catch(() => null);
  const value = hit ?? (await db("GET", key));
  if (hit === null && value !== null) await cache("SET", key, value).catch(() => {});
  return value;
}

async function price(product) {
  const key = await (fixed ? db("GET", `current:$${product}`) : cached(`current:$${product}`));
  return key && cached(key);
}

const ifOwner = (command) => `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call($${command}) end`;

// The lock expires, so that a crash does not block sales. The mistake is to rely on still having it.
async function sell(show, buyer) {
  const lock = `lock:$${show}`;
  if (!(await db("SET", lock, buyer, "NX", "PX", 2000))) return 409;
  const seat = Number(await db("GET", `sold:$${show}`)) + 1;
  const saved = fixed
    ? await db("EVAL", ifOwner("'SET', KEYS[2], ARGV[2]"), 2, lock, `sold:$${show}`, buyer, seat)
    : await db("SET", `sold:$${show}`, seat);
  await db("EVAL", ifOwner("'DEL', KEYS[1]"), 1, lock, buyer);
  return saved ? String(seat) : 409;
}

http
  .createServer(async (request, response) => {
    const [, name, ...args] = request.url.split("/");
    const result = await { "set-price": setPrice, price, sell }[name](...args).catch(() => 503);
    response.statusCode = typeof result === "number" ? result : 200;
    response.end(typeof result === "string" ? result : "");
  })
  .listen(8080);
