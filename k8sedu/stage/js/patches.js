// A lab sends its next film as a patch: the frames before the fork stay (see patches.py).
// The player does not know this. It gets a model whose `document` is always the whole film.

/**
 * @typedef {Record<string, any>} Film an encoded film
 * @typedef {{kept: number, kept_lines?: number, tables: Record<string, number>, rest: Film, phone?: Patch, base?: number}} Patch
 * @typedef {(...values: any[]) => void} Listener
 * @typedef {object} Model
 * @property {(name: string) => any} get
 * @property {(name: string, value: any) => void} set
 * @property {(name: string, listener: Listener) => void} on
 * @property {(name: string, listener: Listener) => void} off
 * @property {(message: object, kind?: import("./requests.js").Kind) => any} send
 * @property {() => void} save_changes
 */

const PHONE_PX = 600;

/**
 * @param {Film} film
 * @param {Patch} patch
 * @returns {Film}
 */
export function patched(film, { kept, kept_lines: keptLines, tables, rest, phone }) {
  if (!kept) return rest;
  /** @type {Film} */
  const next = {
    ...rest,
    frames: film.frames.slice(0, kept).concat(rest.frames),
    stops: film.stops.slice(0, kept - 1).concat(rest.stops),
    icons: { ...film.icons, ...rest.icons },
  };
  for (const [name, size] of Object.entries(tables)) {
    next[name] = film[name].slice(0, size).concat(rest[name]);
  }
  if (keptLines) {
    next.script = { ...rest.script, lines: film.script.lines.slice(0, keptLines).concat(rest.script.lines) };
  }
  if (phone) next.phone = patched(film.phone, phone);
  return next;
}

/**
 * @param {Model} model
 * @returns {Model}
 */
export function withPatches(model) {
  /** @type {Film} */
  let film = model.get("document");
  /** @type {Set<Listener>} */
  const listeners = new Set();
  let isAsking = false;

  /** @type {Model["send"]} */
  const send = (message, kind) => model.send({ ...message, is_phone: innerWidth < PHONE_PX, can_patch: "edition" in film }, kind);

  /** @param {"missed" | "phone"} reason */
  const askForWhole = (reason) => {
    if (isAsking) return;
    isAsking = true;
    send({ whole: reason }, "background");
  };

  // A kernel draws the arrangement for a phone only when there is one.
  const askForPhone = () => {
    if (film.has_phone && !film.phone && innerWidth < PHONE_PX) askForWhole("phone");
  };

  /** @param {Film} next */
  const show = (next) => {
    film = next;
    isAsking = false;
    for (const listener of listeners) listener();
    askForPhone();
  };

  const onDocument = () => show(model.get("document"));

  const onPatch = () => {
    /** @type {Patch | undefined} */
    const patch = model.get("patch");
    if (!patch?.rest || patch.rest.edition <= film.edition) return;
    // A view that opens late has missed the patches before the last one.
    if (patch.base === film.edition) show(patched(film, patch));
    else askForWhole("missed");
  };

  onPatch();
  askForPhone();

  /** @type {Model} */
  const wrapped = {
    get: (name) => (name === "document" ? film : model.get(name)),
    set(name, value) {
      if (name === "document") film = value;
      model.set(name, value);
    },
    save_changes: () => model.save_changes(),
    send,
    on(name, listener) {
      if (name !== "change:document") return model.on(name, listener);
      listeners.add(listener);
      model.on(name, onDocument);
      model.on("change:patch", onPatch);
      addEventListener("resize", askForPhone);
    },
    off(name, listener) {
      if (name !== "change:document") return model.off(name, listener);
      listeners.delete(listener);
      model.off(name, onDocument);
      model.off("change:patch", onPatch);
      removeEventListener("resize", askForPhone);
    },
  };
  return Object.setPrototypeOf(wrapped, model);
}
