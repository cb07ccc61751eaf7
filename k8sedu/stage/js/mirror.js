// A widget's traits as its views see them. ipywidgets applies every update as it comes, also a late or a repeated one.
// This takes an update only if it is newer and leaves nothing out, as its stamp shows (see connection.py).

/** @import { Listener, Model } from "./patches.js" */
/** @typedef {Record<string, number>} Versions */

const STAMP = "k8sedu_stamp";
const FIRST_TRAITS = ["document", "patch"]; // a step belongs to the film that comes with it

export class Mirror {
  /**
   * @param {Model} model
   * @param {(seenBeforeLoss?: Versions) => void} onUpdate gets the earlier versions if this update shows that another one is missing
   */
  constructor(model, onUpdate) {
    const stamp = model.get(STAMP);
    this.model = model;
    this.onUpdate = onUpdate;
    this.stampNumber = stamp?.number;
    /** @type {Versions} */
    this.versions = { ...stamp?.versions };
    /** The newest versions that Python has mentioned. */
    this.expected = this.versions;
    this.values = new Map(Object.keys(this.versions).map((name) => [name, model.get(name)]));
    /** @type {Map<string, Set<Listener>>} */
    this.listeners = new Map();
    this.isDue = false;
    for (const name of [STAMP, ...this.values.keys()]) model.on(`change:${name}`, () => this.readSoon());
  }

  get isBehind() {
    return this.listNewer(this.expected).length > 0;
  }

  /** @param {Versions} versions */
  listNewer(versions) {
    return Object.keys(versions).filter((name) => versions[name] > (this.versions[name] ?? 0));
  }

  /** @param {Versions} versions */
  expect(versions) {
    if (Object.keys(versions).some((name) => versions[name] > (this.expected[name] ?? 0))) this.expected = versions;
  }

  /** @param {string} name */
  get(name) {
    return this.values.has(name) ? this.values.get(name) : this.model.get(name);
  }

  /**
   * @param {string} name
   * @param {unknown} value
   */
  set(name, value) {
    // The model gets the value for `jslink` and for saved widget state. With its old stamp, a repeated update would look like `jslink`.
    this.stampNumber = null;
    this.model.set(STAMP, { ...this.model.get(STAMP), number: null });
    this.model.set(name, value);
    this.take([name]);
  }

  /**
   * @param {string} event
   * @param {Listener} listener
   */
  on(event, listener) {
    this.listeners.set(event, (this.listeners.get(event) ?? new Set()).add(listener));
  }

  /**
   * @param {string} event
   * @param {Listener} listener
   */
  off(event, listener) {
    this.listeners.get(event)?.delete(listener);
  }

  /**
   * @param {string} event
   * @param {unknown} [content]
   */
  emit(event, content) {
    for (const listener of [...(this.listeners.get(event) ?? [])]) listener(content);
  }

  /** Some front ends set the traits of an update one by one. */
  readSoon() {
    if (!this.isDue) queueMicrotask(() => this.read());
    this.isDue = true;
  }

  read() {
    this.isDue = false;
    const stamp = this.model.get(STAMP);
    if (stamp.number === this.stampNumber) {
      if (this.values.has("step")) this.take(["step"]); // by `jslink`
      return;
    }
    this.stampNumber = stamp.number;
    const before = this.versions;
    const newer = this.listNewer(stamp.versions);
    if (!newer.length) return;
    const isWhole = newer.every((name) => stamp.names.includes(name));
    const isNext = newer.every((name) => stamp.versions[name] === (before[name] ?? 0) + 1);
    this.expect(stamp.versions);
    try {
      if (!isWhole) return;
      this.versions = stamp.versions;
      this.take(newer);
    } finally {
      this.onUpdate(isWhole && isNext ? undefined : before);
    }
  }

  /** @param {string[]} names */
  take(names) {
    const changed = names.filter((name) => this.model.get(name) !== this.values.get(name));
    for (const name of changed) this.values.set(name, this.model.get(name));
    for (const name of new Set([...FIRST_TRAITS, ...changed])) {
      if (changed.includes(name)) this.emit(`change:${name}`);
    }
  }
}
