// A widget's requests and traits over a network that loses, repeats and delays messages (see connection.py).
//
// While a reply or a trait is missing, this sends small checks. Python answers in order, so the answer to a check shows that waiting longer
// will not help. Only then is anything large asked for again. Traits go to Python as requests, too, because ipywidgets stops sending them
// for good if it misses one status message.

import { KernelLine } from "./jupyter.js";
import { Mirror } from "./mirror.js";
import { Requests } from "./requests.js";
import { surviveStall } from "./stall.js";

/** @import { Versions } from "./mirror.js" */
/** @import { Model } from "./patches.js" */
/** @import { Message } from "./requests.js" */

const FIRST_CHECK_MS = 1000;
const LONGEST_CHECK_MS = 4000;
const BUSY_CHECK_MS = 30000; // checks wait behind the cell, which may run for an hour
const LOSS = "k8sedu-loss"; // one request can change several widgets, so all of them check after a loss

export class Connection extends Requests {
  /** @param {Model} model */
  constructor(model) {
    const line = new KernelLine(model);
    super(line);
    this.kernelLine = line;
    this.mirror = new Mirror(model, (seenBeforeLoss) => (seenBeforeLoss ? this.doubt(seenBeforeLoss) : this.advance()));
    /** The versions before a possible loss, until Python has sent what came after them. @type {Versions | undefined} */
    this.seenBeforeLoss = undefined;
    this.checkCount = 0;
    /** Earlier checks say nothing about the messages that are missing now. */
    this.firstFreshCheck = 1;
    this.repairCheck = 0;
    this.isLossCertain = false;
    this.checkedAt = 0;
    this.checkGapMs = FIRST_CHECK_MS;
    this.closing = new AbortController();
    model.on("msg:custom", (message) => this.hear(message));
    line.follow({ reconnected: () => this.recover(), ranCell: () => this.mirror.emit("cell") });
    addEventListener(LOSS, () => this.doubt(), { signal: this.closing.signal });
    addEventListener("pagehide", () => this.noteOpenAction(), { signal: this.closing.signal });
    this.askAboutEarlierPage();
  }

  /** The model for a view. Its `send` returns the reply. */
  get model() {
    const { mirror } = this;
    return {
      requests: this,
      get: mirror.get.bind(mirror),
      set: mirror.set.bind(mirror),
      on: mirror.on.bind(mirror),
      off: mirror.off.bind(mirror),
      send: this.send.bind(this),
      save_changes: () => void this.enqueue({ changes: { step: mirror.get("step") }, seen: mirror.versions }, "background"),
    };
  }

  get isSettled() {
    return super.isSettled && this.isUpToDate && !this.seenBeforeLoss;
  }

  get isUpToDate() {
    return !this.mirror.isBehind;
  }

  close() {
    this.closing.abort();
    this.kernelLine.close();
    this.assess();
  }

  /** @param {Message} message */
  hear(message) {
    this.kernelLine.heardCount += 1;
    if (!message.sender) return this.mirror.emit("msg:custom", message);
    if (this.isSettled) this.beginWaiting();
    this.mirror.expect(message.versions);
    if (message.sender === this.sender) {
      if (message.check === this.repairCheck) this.seenBeforeLoss = undefined;
      if (message.check >= this.firstFreshCheck) this.isLossCertain = true;
    }
    super.hear(message);
  }

  transmit() {
    super.transmit();
    this.beginWaiting();
  }

  beginWaiting() {
    this.firstFreshCheck = this.checkCount + 1;
    this.isLossCertain = false;
    this.checkedAt = performance.now();
    this.checkGapMs = FIRST_CHECK_MS;
  }

  tick() {
    super.tick();
    const diagnosis = this.line.diagnose();
    // JupyterLab would only pile up what is sent without a connection.
    if (this.isSettled || diagnosis === "gone" || diagnosis === "offline") return;
    if (this.isLossCertain) {
      const isAction = this.queue[0]?.kind === "action";
      this.repair();
      if (isAction) dispatchEvent(new Event(LOSS));
    } else if (performance.now() - this.checkedAt >= (diagnosis === "busy" ? BUSY_CHECK_MS : this.checkGapMs)) {
      if (this.checkGapMs > FIRST_CHECK_MS) this.kernelLine.lookForWidget();
      this.checkGapMs = Math.min(2 * this.checkGapMs, LONGEST_CHECK_MS);
      this.check({});
    }
  }

  /** @param {{seen?: Versions}} content */
  check(content) {
    this.checkCount += 1;
    this.checkedAt = performance.now();
    this.line.post({ ...content, sender: this.sender, check: this.checkCount });
  }

  /** Send the open request again, and ask for the traits that are missing. */
  repair() {
    const [first] = this.queue;
    if (first?.sentAt !== undefined && !first.reply) this.transmit();
    else this.beginWaiting();
    this.check({ seen: this.seenBeforeLoss ?? this.mirror.versions });
    this.repairCheck = this.checkCount;
  }

  /**
   * Make sure that no update was missed, such as the last one of a cell.
   * @param {Versions} seen
   */
  doubt(seen = this.mirror.versions) {
    const wasIdle = this.timer === undefined;
    this.seenBeforeLoss ??= seen;
    if (wasIdle && this.line.diagnose() !== "gone") this.repair();
    this.advance();
  }

  recover() {
    if (this.line.diagnose() === "gone") return;
    this.seenBeforeLoss ??= this.mirror.versions;
    this.repair();
    this.advance();
  }

  get storageKey() {
    return `k8sedu-open-action-${this.kernelLine.key}`;
  }

  /** The page is about to close or reload, and its requests with it. */
  noteOpenAction() {
    const place = this.queue.findLastIndex(({ kind }) => kind === "action");
    if (place < 0) return;
    try {
      sessionStorage.setItem(this.storageKey, JSON.stringify({ sender: this.sender, number: this.count + place }));
    } catch {
      // A sandboxed frame has no storage.
    }
  }

  async askAboutEarlierPage() {
    let abandoned;
    try {
      abandoned = JSON.parse(sessionStorage.getItem(this.storageKey) ?? "null");
      sessionStorage.removeItem(this.storageKey);
    } catch {
      return; // as in `noteOpenAction`
    }
    if (!abandoned) return;
    const reply = await this.send({ abandoned }, "background");
    if (reply.is_lost) this.failure = "lost";
    this.assess();
  }
}

/** By the widget's key, because some front ends load this module once for all widgets. @type {Map<string, Connection>} */
const connections = new Map();

/**
 * anywidget's `initialize`.
 * @param {{model: Model}} widget
 */
export function connect({ model }) {
  const key = model.get("key");
  const connection = new Connection(model);
  connections.set(key, connection);
  surviveStall({ model });
  return () => {
    if (connections.get(key) === connection) connections.delete(key);
    connection.close();
  };
}

/** @param {Model} model the one that anywidget gives to a view */
export function connectionOf(model) {
  return /** @type {Connection} */ (connections.get(model.get("key")));
}
