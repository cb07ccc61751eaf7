// "Use as my answer" on the card of a homework question (see homework/labs/answer_lab.py).
// JupyterLab's extension writes the cell (course/reader/answers.js). Without it, the student pastes the text.

import { h } from "./parts.js";

/** @import { Player } from "./types.js" */
/** @typedef {{cell: string, source: string, last_run: string, has_lines: boolean, is_open: boolean, state: string, use: string, edited: string, differs: string, paste: string}} Offer */

const ANSWER_STYLE = `
.own-answer { flex: none; display: grid; grid-template-columns: minmax(0, 1fr); gap: .35em; font-size: .93em }
.own-answer [hidden] { display: none }
.own-answer p { margin: 0; color: var(--muted) }
.own-answer:has(textarea:not([hidden])) p { color: var(--ink); font-weight: 600 }
.own-answer button { height: auto; min-height: var(--touch, 2.3em); border-radius: 8px; font-weight: 600 }
.own-answer button[aria-disabled="true"] { opacity: .55; cursor: default }
.own-answer textarea { font: .93em monospace; white-space: pre; color: var(--ink); background: var(--paper); border: 1px solid var(--line) }
.side.has-script > .task:has(.own-answer) { flex: none }
.task:has(.own-answer) > .task-body { min-height: 0 }
`;

export class AnswerOffer {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    /** @type {Offer | undefined} */
    this.offer = undefined;
    this.button = h("button", { type: "button", onclick: () => this.use() });
    this.state = h("p", { role: "status" });
    this.text = /** @type {HTMLTextAreaElement} */ (h("textarea", { readonly: "", rows: "4", hidden: true }));
    this.element = h("div", { class: "own-answer" }, h("style", {}, ANSWER_STYLE), this.button, this.state, this.text);
    /** @type {((cell: string) => string | undefined) | undefined} returns a cell's current text, once the extension has reported an edit */
    this.readCell = undefined;
  }

  /** @param {{notebook: Element, read: (cell: string) => string | undefined}} edit */
  hearEdit({ notebook, read }) {
    if (!notebook.contains(this.player.el)) return;
    this.readCell = read;
    this.fill();
  }

  /** Follow the card. */
  fill() {
    const { model, task, gone } = this.player;
    /** @type {Offer | undefined} */
    let offer = model.get("card")?.answer;
    if (!offer) return;
    const text = this.readCell?.(offer.cell) ?? offer.last_run;
    if (text.trim() !== offer.last_run.trim()) offer = { ...offer, is_open: offer.has_lines, state: text.trim() ? offer.edited : offer.differs };
    if (!this.element.parentElement) {
      task.buttons.before(this.element);
      document.addEventListener("k8sedu-edit", (event) => this.hearEdit(/** @type {CustomEvent} */ (event).detail), { signal: gone.signal });
    }
    if (offer.source === this.offer?.source && offer.state === this.offer.state) return;
    this.offer = offer;
    this.button.textContent = offer.use;
    this.button.setAttribute("aria-disabled", String(!offer.is_open));
    this.state.textContent = offer.state;
    this.text.hidden = true;
  }

  use() {
    const { offer, text } = this;
    if (!offer?.is_open) return;
    const detail = { cell: offer.cell, source: offer.source };
    const event = new CustomEvent("k8sedu-answer", { detail, bubbles: true, composed: true, cancelable: true });
    if (!this.element.dispatchEvent(event)) return; // the extension has taken it
    this.state.textContent = offer.paste;
    text.setAttribute("aria-label", offer.paste);
    text.value = offer.source;
    text.hidden = false;
    text.select();
    navigator.clipboard?.writeText(offer.source).catch(() => {}); // the text is selected, too
  }
}
