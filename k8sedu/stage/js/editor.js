// The editor of a lab, as behind "Edit the manifest". Time stands still while it is open, and a text that was not applied stays as a draft.

import { h } from "./parts.js";

/** @import { Control, Player, Reply } from "./types.js" */

const EDITOR_WORDS = {
  apply: ["Apply", "应用"],
  reset: ["Discard my edits", "放弃修改"],
  keys: ["Ctrl+Enter applies it, and Esc closes it.", "Ctrl+Enter 应用，Esc 关闭。"],
  stale: ["These are your earlier edits. The objects have changed since.", "这是你先前的修改；此后对象已经改变。"],
};

const EDITOR_STYLE = `
.box.editor { inset: 0 0 0 auto; display: flex; flex-direction: column; gap: .5em; width: min(42em, 100%); max-width: none }
.box.editor { translate: none; transform: none; padding: .8em 1em }
.box.editor h3 { min-height: calc(var(--touch, 2.4em) - .5em); margin: 0 }
.box.editor textarea { flex: 1; width: 100%; min-height: 6em; margin: 0; resize: none; user-select: text; white-space: pre }
.box.editor [role="alert"] { flex: none; max-height: 7em; overflow: auto; color: var(--text-vermillion); overflow-wrap: anywhere; user-select: text }
.box.editor [role="alert"]:empty { display: none }
.editor-foot { display: flex; flex-wrap: wrap; align-items: center; gap: .5em }
.editor-foot small { flex: 1; color: var(--muted); font-size: 1em; text-align: right }
.thumb .editor-foot small { display: none }
`;

export class EditorBox {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    this.id = "";
    /** The lab's text from which the draft has started. */
    this.original = "";
    this.isWaiting = false;
    this.area = h("textarea", { wrap: "off", spellcheck: "false", autocomplete: "off", autocapitalize: "off", autocorrect: "off" });
    this.area.addEventListener("keydown", (/** @type {KeyboardEvent} */ event) => this.press(event));
    this.error = h("p", { role: "alert" });
  }

  /** The control in the latest film. */
  get control() {
    return this.player.film.controls.find(({ id }) => id === this.id);
  }

  /** @param {keyof typeof EDITOR_WORDS} name */
  word(name) {
    return EDITOR_WORDS[name][this.player.language === "zh" ? 1 : 0];
  }

  /**
   * Return the button that opens the editor.
   * @param {Control} control
   */
  buildField({ id, label }) {
    const attributes = { type: "button", class: "action", name: id, "data-field": id, "data-control": id, "aria-haspopup": "dialog" };
    return h("button", { ...attributes, onclick: () => this.open(id) }, this.player.say(label));
  }

  /** @param {string} id */
  open(id) {
    const { boxes } = this.player;
    this.id = id;
    if (this.area.value === this.original) this.reset();
    else if (this.original !== this.control?.value) this.error.textContent = this.word("stale");
    const name = this.player.say(this.control?.label);
    this.area.setAttribute("aria-label", name);
    const apply = h("button", { type: "button", name: "apply", onclick: () => this.apply() }, this.word("apply"));
    const reset = h("button", { type: "button", name: "discard", onclick: () => this.reset() }, this.word("reset"));
    const foot = h("div", { class: "editor-foot" }, apply, reset, h("small", {}, this.word("keys")));
    const box = boxes.box(name, h("style", {}, EDITOR_STYLE), h("h3", {}, name), this.area, this.error, foot);
    box.classList.add("editor");
    box.dataset.holds = "";
    const [, visibleHeight] = this.player.layout.heights();
    box.style.maxHeight = visibleHeight === Infinity ? "100%" : `min(100%, ${visibleHeight}px)`;
    boxes.open(box);
    // On a phone, the editor covers the player from its top, which may have scrolled away.
    box.scrollIntoView({ block: "nearest" });
    this.area.focus({ preventScroll: true });
  }

  reset() {
    this.area.value = this.control?.value ?? "";
    this.original = this.area.value;
    this.area.setSelectionRange(0, 0);
    this.area.removeAttribute("aria-invalid");
    this.error.textContent = "";
  }

  apply() {
    if (this.isWaiting) return;
    if (this.area.value === this.control?.value) return this.player.boxes.shut();
    this.isWaiting = true;
    this.error.textContent = "";
    this.player.ask({ control: this.id, value: this.area.value });
  }

  /**
   * A new line keeps the indentation. Tab still moves the focus, so the keyboard is never trapped.
   * @param {KeyboardEvent} event
   */
  press(event) {
    if (event.key !== "Enter" || event.isComposing) return;
    event.preventDefault();
    if (event.ctrlKey || event.metaKey) return this.apply();
    const line = this.area.value.slice(0, this.area.selectionStart).split("\n").at(-1) ?? "";
    const indentation = " ".repeat(line.search(/[^ -]|$/));
    // Unlike setRangeText, this command can be undone with Ctrl+Z.
    document.execCommand("insertText", false, `\n${indentation}`);
  }

  /** @param {Reply} reply */
  showReply({ error, words, is_gone: isGone }) {
    this.isWaiting = false;
    if (isGone) return;
    if (!error) {
      this.reset();
      if (this.area.isConnected) this.player.boxes.shut();
      return;
    }
    if (!this.area.isConnected) this.open(this.id);
    const [english, chinese] = words ?? [error, error];
    this.error.textContent = this.player.language === "zh" ? chinese : english;
    this.area.setAttribute("aria-invalid", "true");
    this.area.focus({ preventScroll: true });
    const lineNumber = Number(english.match(/\bline (\d+):/)?.[1]);
    if (lineNumber) this.goToLine(lineNumber);
  }

  /** @param {number} number from 1 */
  goToLine(number) {
    const { area } = this;
    const lines = area.value.split("\n");
    const end = lines.slice(0, number).join("\n").length;
    area.setSelectionRange(end - (lines[number - 1] ?? "").trimStart().length, end);
    area.scrollTop = (number - 0.5) * parseFloat(getComputedStyle(area).lineHeight) - area.clientHeight / 2;
  }
}
