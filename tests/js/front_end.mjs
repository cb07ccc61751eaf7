// Pages with one widget each, without a browser: the real connection and patches, on a model like that of ipywidgets and a simulated clock.
// tests/stage/widgets/test_connection.py writes one command per line, and reads what the page has sent and what it shows.

import { createInterface } from "node:readline";
import { isDeepStrictEqual } from "node:util";

import { Connection } from "../../k8sedu/stage/js/connection.js";
import { withPatches } from "../../k8sedu/stage/js/patches.js";

let now = 0;
let pages = [];
const timers = new Set();
Object.assign(globalThis, {
  innerWidth: 1000,
  addEventListener() {},
  dispatchEvent() {},
  setInterval: (callback) => timers.add(callback) && callback,
  clearInterval: (callback) => timers.delete(callback),
});
performance.now = () => now;

function openPage(state) {
  const listeners = new Map();
  const emit = (event, content) => listeners.get(event)?.(content);
  const page = { outbox: [], replies: [], editions: [], emit };
  page.update = (changes) => {
    const names = Object.keys(changes).filter((name) => !isDeepStrictEqual(state[name], changes[name]));
    Object.assign(state, changes);
    for (const name of names) emit(`change:${name}`);
  };
  page.connection = new Connection({
    get: (name) => state[name],
    set: (name, value) => page.update({ [name]: value }),
    on: (event, listener) => listeners.set(event, listener),
    send: (message) => page.outbox.push(message),
  });
  page.model = withPatches(page.connection.model);
  page.model.on("change:document", () => {});
  page.connection.model.on("change:patch", () => page.editions.push(state.patch.rest.edition));
  return page;
}

const COMMANDS = {
  open(_, state, count) {
    timers.clear();
    pages = Array.from({ length: count }, () => openPage(structuredClone(state)));
  },
  wait(_, passedMs) {
    now += passedMs;
    for (const callback of [...timers]) callback();
  },
  deliver: (page, { method, state, content }) => (method === "custom" ? page.emit("msg:custom", content) : page.update(state)),
  send: (page, request) => page.model.send(request).then((reply) => page.replies.push([request.value, reply.error ?? ""])),
  move(page, step) {
    page.model.set("step", step);
    page.model.save_changes();
  },
  doubt: (page) => page.connection.doubt(),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, place, ...values] = JSON.parse(line);
  COMMANDS[name](pages[place], ...values);
  await new Promise(setImmediate);
  const describe = ({ outbox, replies, editions, connection, model }) => ({
    sent: outbox.splice(0),
    replies,
    editions,
    is_settled: connection.isSettled,
    trouble: connection.trouble,
    times: model.get("document").frames.map(({ t }) => t),
    step: model.get("step"),
  });
  console.log(JSON.stringify(pages.map(describe)));
}
