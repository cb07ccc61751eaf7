// The script beside a lab's picture: numbered lines with their outcomes, a prompt, and the same numbers on the time bar.

import { shareOfAxis } from "./chapters.js";
import { indexAt } from "./film.js";
import { h, menuOf } from "./parts.js";

/** @import { ListedLine, Player } from "./types.js" */

const SCRIPT_WORDS = {
  heading: ["Your script", "你的脚本"],
  setup: ["Set-up", "准备步骤"],
  undo: ["Undo", "撤销"],
  remove: ["Remove line", "删除这一行"],
  planned: ["planned", "已计划"],
  empty: ["Click something in the picture, or type a line.", "点击图中的对象，或输入一行命令。"],
  python: ["Copy as Python", "复制为 Python"],
  examples: ["Examples", "示例"],
  waits: ["Time waits while you type", "输入时，时间暂停"],
  why: ["Why?", "为什么？"],
  more: ["More controls", "更多控件"],
  settings: ["Settings that start over", "需要重新开始的设置"],
};

const SCRIPT_STYLE = `
.script { position: relative; flex: 1 0 auto; display: flex; flex-direction: column; gap: .45em; padding: .6em 1.2em; border-top: 1px solid var(--line) }
.below > .script { margin-top: .5em; padding-inline: 0 }
.script-head { display: flex; justify-content: space-between }
.script button { height: var(--touch, 1.85em); padding: 0; border: 0; background: none; color: var(--text-blue) }
.script button[aria-disabled="true"], .script button[aria-expanded] { color: var(--muted) }
.script button[aria-expanded="false"]::after { content: "▸" }
.script ol { position: relative; max-height: 15em; margin: 0 -.6em; padding: 0 .6em; list-style: none; overflow: hidden auto; scrollbar-width: thin }
.beside .script ol { flex: 1 0 0; height: 0; min-height: 6.6em; max-height: none }
.script ol:not(:has(> li:not(.setup)))::after { display: block; padding: .25em 0; content: attr(data-hint); color: var(--muted) }
.script li { display: grid; grid-template-columns: auto minmax(0, 1fr) auto; column-gap: .6em; align-items: start; padding: .25em 0 }
.script li button { grid-area: 1 / 3 / 3; width: var(--touch, 1.85em); margin: -.2em -.4em 0; color: var(--muted); outline-offset: -2px }
.player:has(.has-task) .script .setup button { display: none }
.script .setup code { color: var(--muted) }
.script .setup-toggle { flex: none; align-self: start; height: var(--touch, 1.45em) }
.script .setup-toggle[hidden], .script:has(ol[hidden]) .setup-toggle { display: none }
.script .setup-toggle[aria-expanded="true"]::after { content: "▾" }
.script code, .examples code, .script input { font: 1em/1.45 ui-monospace, Menlo, Consolas, "DejaVu Sans Mono", monospace; overflow-wrap: anywhere; user-select: text }
.script small { grid-column: 2; color: var(--muted); font-size: 1em; overflow-wrap: anywhere }
.script .futile small, .script-error { color: var(--text-vermillion); overflow-wrap: anywhere }
.script-error:empty { display: none }
.script input { flex: none; height: var(--touch, 2.4em); padding: 0 .6em; border: 1px solid var(--grey); border-radius: 8px }
.script input { width: 100%; background: var(--paper); color: var(--ink) }
.script input::placeholder { color: var(--muted); opacity: 1 }
.thumb .script input { font-size: 16px }
.line-number { min-width: 1.45em; padding: 0 .25em; border-radius: 1em; background: var(--muted); color: var(--paper) }
.line-number { font-weight: 600; line-height: 1.45; text-align: center }
.line-number.latest { background: var(--orange); color: var(--on-orange) }
.line-number.planned { background: var(--paper); color: var(--muted); box-shadow: inset 0 0 0 1px var(--muted) }
.line-marks > * { position: absolute; top: 50%; translate: -50% -50% }
.side.has-script > .controls { flex: none }
.side.has-script > .task { flex: 0 1 auto; min-height: min(16em, 50%); gap: .5em; padding-block: .7em }
.side.has-script .task-buttons button { height: auto; min-height: var(--touch, 1.9em) }
.side.has-script .task-verdict:not(:empty) { flex: none; min-height: 0 }
.side.has-script .task-reply { padding-block: .4em }
.side.has-script .task .control:has(input[type="range"]) { flex-basis: 11em; min-width: fit-content; display: grid; grid-template-columns: auto 1fr; column-gap: .45em }
.side.has-script .task .control > .rail { grid-column: 1 / -1 }
.side.has-script .task-controls:has(input[type="range"]) { column-gap: 1.8em }
.side.has-script .controls > h3 { flex: 1 0 100%; color: var(--muted); font-size: 1em }
.side.has-script > .switch + .controls { padding-top: .3em }
.side.has-script .action.harmful { flex-basis: auto }
.side.has-script > .notice { position: static }
.beside > .picture:has(+ .has-script) { min-height: calc(540 * var(--drawn)) }
.why { display: grid; grid-template-columns: auto minmax(0, 1fr); gap: .4em 1em; max-width: 42em; padding-right: 1.5em; font-size: 1.077em; user-select: text }
.why b { grid-column: 1 / -1; font-weight: 600 }
.why time { color: var(--muted); text-align: right; white-space: nowrap }
.examples-lead { margin: 0 2em .3em 0; color: var(--muted) }
.examples { display: grid; padding-right: 1.5em }
.examples button { height: auto; min-height: var(--touch, 2.1em); justify-content: start; border: 0; text-align: left; white-space: normal }
.box:has(.why, .examples) { width: max-content }
`;

export class ScriptBox {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    /** @type {ListedLine[]} */
    this.lines = [];
    /** The reader's lines. Only these have numbers. @type {ListedLine[]} */
    this.ownLines = [];
    /** What the list shows, and for which language and moment. Nothing is rebuilt under the reader's pointer without need. */
    this.listed = "";
    this.marked = "";
    /** The lines that the reader has typed. @type {string[]} */
    this.typed = [];
    /** @type {string[]} */
    this.examples = [];
    /** How far the arrow keys have moved: back through the typed lines, or forward through the examples. */
    this.recalled = 0;
    /** The place of the last line that has run. */
    this.latest = -1;
    this.heading = h("button", { type: "button", onclick: () => this.fold(!this.list.hidden) });
    this.showsSetup = false;
    this.setupToggle = h("button", { type: "button", class: "setup-toggle", onclick: () => this.toggleSetup() });
    this.undo = h("button", { type: "button", name: "undo", "data-control": "undo", onclick: () => player.ask({ control: "undo", value: true }) });
    this.list = h("ol", { tabindex: "0" });
    this.input = h("input", { type: "text", name: "script", spellcheck: "false", autocomplete: "off", autocapitalize: "off" });
    this.input.addEventListener("keydown", (/** @type {KeyboardEvent} */ event) => this.press(event));
    this.error = h("p", { class: "script-error", role: "alert" });
    this.errorWords = ["", ""];
    this.copy = h("button", { type: "button", onclick: () => this.copyProgram() });
    this.suggest = h("button", { type: "button", "aria-haspopup": "menu", onclick: () => player.lab?.send({ control: "examples" }) });
    this.marks = h("div", { class: "line-marks", "aria-hidden": "true" });
    const head = h("div", { class: "script-head" }, this.heading, this.undo);
    const foot = h("div", { class: "script-head" }, this.suggest, this.copy);
    this.element = h("div", { class: "script", hidden: true }, h("style", {}, SCRIPT_STYLE), head, this.setupToggle, this.list, this.input, this.error, foot);
    this.fold(player.isTelephone);
    new ResizeObserver(() => this.scrollToLatest()).observe(this.list);
  }

  get isTyping() {
    return [this.input, this.player.terminal.input].some((input) => input.value !== "" && input.matches(":focus"));
  }

  /** @param {string[]} pair */
  pick(pair) {
    return pair[this.player.language === "zh" ? 1 : 0];
  }

  /** @param {keyof typeof SCRIPT_WORDS} name */
  word(name) {
    return this.pick(SCRIPT_WORDS[name]);
  }

  /** @param {boolean} isFolded */
  fold(isFolded) {
    this.list.hidden = isFolded;
    this.heading.setAttribute("aria-expanded", !isFolded);
  }

  toggleSetup() {
    this.showsSetup = !this.showsSetup;
    this.fill();
    this.show();
    if (this.showsSetup) this.list.scrollTop = 0;
  }

  /** Follow the film and the language. */
  fill() {
    const { player } = this;
    const panel = player.lab?.panel;
    const prompt = player.film.controls.find(({ id }) => id === "script");
    this.element.hidden = !panel;
    player.lab?.puzzle.fill();
    player.lab?.answerOffer.fill();
    /** @type {ListedLine[]} */
    const allLines = panel?.lines ?? [];
    // A store's own commands would give away the values that its task asks for.
    const hidesSetup = player.task.isShown && !panel?.min_slowdown;
    const offered = allLines.filter(([, , , , isSetup]) => !(hidesSetup && isSetup));
    // In a puzzle's trial every line is given, and all of them explain what happens.
    this.ownLines = player.lab?.puzzle.hasTrial ? offered : offered.filter(([, , , isFixed, isSetup]) => !isSetup && (!isFixed || player.lab?.puzzle.hasTrial));
    this.lines = this.showsSetup ? offered : this.ownLines;
    const setupCount = offered.length - this.ownLines.length;
    this.setupToggle.hidden = !setupCount;
    this.setupToggle.textContent = `${this.word("setup")} (${setupCount})`;
    this.setupToggle.setAttribute("aria-expanded", this.showsSetup);
    this.examples = prompt?.known ?? [];
    // A lab with kubectl has its prompt under the picture, where the output has room.
    this.input.hidden = this.suggest.hidden = !prompt;
    this.showHeading();
    this.undo.textContent = this.word("undo");
    this.undo.setAttribute("aria-disabled", !panel?.can_undo);
    this.error.textContent = this.pick(this.errorWords);
    this.copy.textContent = this.word("python");
    this.suggest.textContent = this.word("examples");
    this.list.dataset.hint = this.word("empty");
    this.list.setAttribute("aria-label", this.word("heading"));
    this.input.setAttribute("aria-label", player.say(prompt?.label));
    this.showPlaceholder();
    this.marked = "";
    const listed = JSON.stringify([player.language, this.lines.map((line) => [line[1], line[3], this.ownLines.indexOf(line), allLines.indexOf(line)])]);
    if (listed === this.listed) return;
    this.listed = listed;
    if (this.list.matches(":focus-within")) this.list.focus({ preventScroll: true });
    this.list.replaceChildren(...this.lines.map((line) => this.buildRow(line, this.ownLines.indexOf(line) + 1, allLines.indexOf(line) + 1)));
    this.latest = -1;
  }

  showHeading() {
    const count = this.ownLines.length ? ` (${this.ownLines.length})` : "";
    const { lab } = this.player;
    const name = lab?.puzzle.hasTrial ? lab.puzzle.word("script") : this.word("heading");
    const heading = this.isTyping && lab?.isRunning ? this.word("waits") : name + count;
    if (heading !== this.heading.textContent) this.heading.textContent = heading;
  }

  /** An example could give away the solution of a task, or be a line that the task refuses. */
  showPlaceholder() {
    const { player, input, examples } = this;
    const hasExample = examples.length && !player.task.isShown;
    input.placeholder = hasExample ? player.word("example", examples[0]) : this.pick(["Type a line", "输入一行命令"]);
  }

  /**
   * @param {ListedLine} line
   * @param {number} number 0 for a line of the set-up
   * @param {number} numberInRun which also counts hidden lines
   */
  buildRow([, text, , isFixed], number, numberInRun) {
    const name = `${this.word("remove")}: ${text}`;
    // A second click must not remove the line that is about to get this number.
    const onclick = () => this.player.root.hasAttribute("aria-busy") || this.player.ask({ control: "remove_line", value: numberInRun });
    const remove = isFixed ? "" : h("button", { type: "button", title: name, "aria-label": name, onclick }, "✕");
    return h("li", { class: number ? "" : "setup" }, h("span", {}, String(number || "·")), h("code", {}, text), h("small"), remove);
  }

  /** Follow the clock: a line shows only what has become of it so far. */
  show() {
    const { clock, scrubber, lab } = this.player;
    lab?.puzzle.show();
    this.showHeading();
    const outcomes = this.lines.map(([, , all]) => all.findLastIndex(([time]) => time <= clock.time));
    const marked = `${outcomes} ${scrubber.axis?.start} ${scrubber.axis?.end} ${scrubber.names.children.length}`;
    if (marked === this.marked) return;
    this.marked = marked;
    const latest = outcomes.findLastIndex((outcome) => outcome >= 0);
    const rows = [...this.list.children];
    rows.forEach((row, place) => {
      const [, isFutile, text] = this.lines[place][2][outcomes[place]] ?? [0, false, SCRIPT_WORDS.planned];
      const [number, , outcome] = row.children;
      number.className = `line-number ${place === latest ? "latest" : ""} ${outcomes[place] < 0 ? "planned" : ""}`;
      outcome.textContent = this.pick(text);
      row.classList.toggle("futile", isFutile);
    });
    const isNew = latest !== this.latest;
    this.latest = latest;
    if (isNew) this.scrollToLatest();
    this.showMarks(rows);
  }

  scrollToLatest() {
    const { list } = this;
    const row = list.children[this.latest];
    if (row) list.scrollTop = row.offsetTop - Math.max(0, list.clientHeight - row.offsetHeight) / 2;
  }

  /** @param {HTMLElement[]} rows */
  showMarks(rows) {
    const { player } = this;
    const { axis, names, overview, track } = player.scrubber;
    const marks = this.lines.flatMap(([time, text], place) => {
      if (axis && (time < axis.start || time > axis.end)) return [];
      const share = axis ? shareOfAxis(axis, time) : player.scrubber.shareOfRun(time);
      const onclick = () => player.go(indexAt(player.film.times, time));
      return h("span", { class: rows[place].children[0].className, style: `left:${100 * share}%`, title: text, onclick }, rows[place].children[0].textContent);
    });
    this.marks.replaceChildren(...marks);
    if (!marks.length) this.marks.remove();
    else if (names.children.length) overview.append(this.marks);
    else track.prepend(this.marks);
  }

  /** @param {KeyboardEvent} event */
  press(event) {
    const { input, typed, examples } = this;
    if (event.isComposing) return;
    if (event.key === "Enter" && input.value.trim()) {
      typed.push(input.value);
      this.player.ask({ control: "script", value: input.value });
      input.value = "";
      this.recalled = 0;
    } else if (event.key === "ArrowUp" || event.key === "ArrowDown") {
      event.preventDefault();
      this.recalled = Math.max(-typed.length, Math.min(examples.length, this.recalled + (event.key === "ArrowUp" ? -1 : 1)));
      input.value = [...typed, "", ...examples][typed.length + this.recalled];
    }
  }

  /**
   * A wrong line returns to the prompt, so that the reader can correct it.
   * @param {string} refusedLine
   * @param {string[]} error in both languages
   */
  showReply(refusedLine, error) {
    this.errorWords = error;
    this.error.textContent = this.pick(error);
    this.input.value ||= refusedLine;
    if (error[0]) this.error.scrollIntoView({ block: "nearest" });
  }

  /**
   * The chosen line goes to the prompt, where the reader can change it first.
   * @param {string[]} examples
   * @param {string[]} lead in both languages
   */
  showExamples(examples, lead) {
    const choose = (/** @type {string} */ example) => {
      this.player.boxes.shut();
      this.input.value = example;
      this.input.focus();
    };
    const rows = examples.map((example) => [example, h("code", {}, example)]);
    const menu = rows.length ? menuOf(rows, choose) : h("p", {}, this.word("empty"));
    menu.classList.add("examples");
    this.openBox(this.word("examples"), rows.length ? h("p", { class: "examples-lead" }, this.pick(lead)) : "", menu);
    menu.querySelector("button")?.focus({ preventScroll: true });
    // After `help`, the reader may simply type the next line.
    menu.addEventListener("keydown", (/** @type {KeyboardEvent} */ event) => {
      if (!/^\S$/.test(event.key) || event.ctrlKey || event.metaKey) return;
      event.stopPropagation();
      this.input.focus();
    });
  }

  copyProgram() {
    const { boxes, model } = this.player;
    const [text, row] = boxes.copied(model.get("document").program, 14);
    this.openBox(this.word("python"), text, row);
    row.querySelector("button")?.click();
  }

  /** @param {Record<string, [time: string, text: string][]>} rows by language */
  showExplanation(rows) {
    const cells = rows[this.player.language].flatMap(([time, text]) => (time ? [h("time", {}, time), h("span", {}, text)] : h("b", {}, text)));
    this.openBox(this.word("why"), h("div", { class: "why", role: "status" }, ...cells));
  }

  /**
   * Time stands still while the box covers the picture.
   * @param {string} name
   * @param {HTMLElement[]} children
   */
  openBox(name, ...children) {
    const { boxes } = this.player;
    const box = boxes.box(name, ...children);
    box.dataset.holds = "";
    boxes.open(box);
  }
}
