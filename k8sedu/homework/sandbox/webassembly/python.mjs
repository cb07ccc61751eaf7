// The thread that runs Python. It does one task and ends: "snapshot", or a function of inside/emscripten.py.

import { connect, limit, show } from "./files.mjs";

const scope = /** @type {any} */ (globalThis);
const { Deno, process } = scope;
const { compileFunction } = process.getBuiltinModule("node:vm");
const settings = JSON.parse(scope.name);
const ALARM = 14;
const GLANCES = 64; // Python asks for signals very often, and reading the clock takes time
const PATH = "/lib/python:/lesson:/lib/python/site-packages";
const MODULE = "k8sedu.homework.sandbox.inside.emscripten";

// Without the first two, Pyodide behaves as in a browser, on every system. The others need no permission.
for (const name of ["Deno", "process", "Worker", "caches", "BroadcastChannel", "WebSocket"]) delete scope[name];

/** The alarm, as the buffer in which Python looks for a signal. */
const alarm = {
  dueMs: Infinity,
  againMs: Infinity,
  glances: 0,
  get 0() {
    if (this.glances-- > 0) return 0;
    this.glances = GLANCES;
    if (performance.now() < this.dueMs) return 0;
    this.dueMs = performance.now() + this.againMs;
    return ALARM;
  },
  set 0(_) {},
};
const never = new Int32Array(new SharedArrayBuffer(4));

/** What Python needs from an operating system. */
const system = {
  /** Ring after some seconds, and then again and again; 0 means never. @param {number} first @param {number} again */
  set_alarm(first, again) {
    alarm.dueMs = performance.now() + (first * 1000 || Infinity);
    alarm.againMs = again * 1000 || Infinity;
  },
  /** Sleep, at most until the alarm rings. @param {number} seconds */
  sleep(seconds) {
    Atomics.wait(never, 0, 0, Math.min(seconds * 1000, alarm.dueMs - performance.now()));
    alarm.glances = 0;
  },
  /** Return the processor time in seconds. */
  spent_s() {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  },
  /** Start counting the job's time. */
  ready() {
    postMessage("ready");
  },
};

/** Return the function that Pyodide's largest module exports. With `import`, Deno would first analyze the module, which takes long. */
function factory() {
  const text = Deno.readTextFileSync(`${settings.python}/pyodide.asm.mjs`);
  const body = text.replaceAll("import.meta.url", "location.href").replace("export default", "return");
  return compileFunction(`"use strict";${body}`)();
}

/** Start Python, with these options. @param {object} options */
async function load(options) {
  const indexURL = new URL(`../${settings.python}/`, import.meta.url).href;
  const { loadPyodide } = await import(`${indexURL}pyodide.mjs`);
  return loadPyodide({
    indexURL,
    createPyodideModule: factory(),
    lockFileContents: { ...JSON.parse(Deno.readTextFileSync(`${settings.python}/pyodide-lock.json`)), packages: {} },
    jsglobals: {},
    env: { HOME: "/scratch", PYTHONHASHSEED: "0", PYTHONPATH: PATH, PYTHONDONTWRITEBYTECODE: "1" },
    stdout: console.error,
    fsInit(/** @type {any} */ FS) {
      show(FS, "/lib/python", `${settings.python}/library`);
      show(FS, "/lesson", `${settings.models}/library`);
    },
    ...options,
  });
}

/** Write Python's memory after its start to the standard output. */
async function snapshot() {
  const python = await load({ _makeSnapshot: true });
  python.runPython(`__import__("importlib").import_module("${MODULE}").prepare()`);
  let rest = python.makeMemorySnapshot();
  while (rest.length) rest = rest.subarray(Deno.stdout.writeSync(rest));
}

/** Continue from the snapshot, and run the task. */
async function resume() {
  const python = await load({ _loadSnapshot: Deno.readFileSync(`${settings.models}/snapshot`) });
  scope.Deno = Deno; // `process.cpuUsage` looks it up
  const descriptors = ["stdout", "stdin", "stderr"].map((name) => connect(python.FS, name));
  limit(python.FS, settings.files_bytes);
  python.setInterruptBuffer(alarm);
  try {
    python.pyimport(MODULE)[settings.task](system, ...descriptors);
  } catch (error) {
    if (/** @type {Error} */ (error).name !== "Exit") throw error;
  }
}

try {
  await (settings.task === "snapshot" ? snapshot() : resume());
  postMessage("finished");
} catch (error) {
  console.error(/** @type {Error} */ (error).message ?? error);
  postMessage("broken");
}
