// A puzzle on a lab's card: the meter, the cost, "Test my design" and the trials (see puzzle_lab.py).
// Python decides everything. This follows the playhead, sets the pace of a trial, and reports when one has played.

import { h } from "./parts.js";

/** @import { Player } from "./types.js" */
/**
 * @typedef {string[]} Pair a text in English and in Chinese
 * @typedef {[time: number, share: number, isMet: boolean, value: Pair, cost: Pair | null]} Sample
 * @typedef {object} Puzzle
 * @property {{name: Pair, limit: Pair, mark: number, period: Pair, samples: Sample[]}} meter
 * @property {{name: Pair, par: Pair, tested: Pair} | null} cost
 * @property {[name: Pair, state: "passed" | "failed" | "untested"][]} trials
 * @property {Pair} note
 * @property {number} test counts the tests
 * @property {number} [shown] the index of the trial on screen; only then are there the following fields
 * @property {number} begin_us
 * @property {number} trouble_us
 * @property {number} stop_us
 * @property {boolean} is_passed
 */

const CALM_MS = 3000; // the longest that a trial plays while nothing goes wrong
const TROUBLE_MS = 6000; // and from then on
const TRIAL_SIGNS = { passed: "✓", failed: "✕", untested: "○", running: "▶", computing: "" };
const TEST_CONTROLS = ["test", "trial_seen", "trial"];
const PUZZLE_WORDS = {
  test: ["Test my design", "测试我的设计"],
  skip: ["Skip to the result", "直接看结果"],
  again: ["Try again", "再试一次"],
  back: ["Back to my design", "回到我的设计"],
  trials: ["Trials", "考验"],
  shown: ["on screen", "正在显示"],
  passed: ["passed", "通过"],
  failed: ["failed", "未通过"],
  untested: ["not tested", "尚未测试"],
  running: ["running", "正在进行"],
  computing: ["computing", "正在计算"],
  computingOnly: ["Computing the trial…", "正在计算考验…"],
  computingOne: ["Computing trial {first} of {count}…", "正在计算第 {first}/{count} 项考验…"],
  computingRest: ["Computing trials {first} to {count}…", "正在计算第 {first} 至 {count} 项考验…"],
  computingResult: ["Computing the result…", "正在计算结果…"],
  script: ["The trial's script", "考验的脚本"],
};

const PUZZLE_STYLE = `
.gauges, .tests { flex: none; display: grid; grid-template-columns: minmax(0, 1fr); gap: .2em; font-size: .93em }
.gauges p, .tests p { margin: 0; color: var(--muted) }
.gauges p { display: flex; justify-content: space-between; gap: .6em }
.gauges b { color: var(--ink); white-space: nowrap }
.gauges.missed .value { color: var(--text-vermillion) }
.meter { position: relative; height: .8em; margin-block: .1em; border-radius: .4em; background: var(--line) }
.meter i { position: absolute; inset: 0 auto 0 0; border-radius: inherit; background: var(--green) }
.missed .meter i { background: var(--vermillion) }
.meter u { position: absolute; inset-block: -.25em; width: 2px; margin-left: -1px; background: var(--ink) }
.tests > .strong { height: auto; min-height: var(--touch, 2.3em); border-radius: 8px; font-weight: 600 }
.tests ol { margin: 0 -.4em; padding: 0; list-style: none }
.tests li button { display: flex; gap: .5em; width: 100%; height: auto; min-height: var(--touch, 1.85em); padding: 0 .4em; border: 0; background: none }
.tests li button { color: var(--ink); opacity: 1; text-align: left; white-space: normal }
.tests li button[aria-disabled="true"] { cursor: default }
.tests li button[aria-current="true"] { background: var(--wash-orange); font-weight: 600 }
.tests li i { flex: none; width: 1em; color: var(--muted); font-style: normal; text-align: center }
.tests li .passed i { color: var(--text-green) }
.tests li .failed i { color: var(--text-vermillion) }
.tests li .computing i { height: 1em; box-sizing: border-box; border: 2px solid var(--blue); border-right-color: transparent; border-radius: 50% }
@media (prefers-reduced-motion: no-preference) { .tests li .computing i { animation: computing 1s linear infinite } }
@keyframes computing { to { rotate: 1turn } }
.tests li span { flex: 1 }
.tests li small { color: var(--muted); font-size: 1em; font-weight: 400; white-space: nowrap }
.tests p:empty { display: none }
.tests [role="status"] { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%) }
.puzzle-links { display: flex; flex-wrap: wrap; justify-content: end; column-gap: 1em; font-size: .93em }
.puzzle-links button { height: var(--touch, 1.85em); padding: 0; border: 0; background: none; color: var(--text-blue) }
.side.has-script > .task:has(.tests) { position: relative; flex: none; display: grid; grid-template-columns: auto minmax(0, 1fr); align-content: start }
.task:has(.tests) > :not(.task-buttons, .puzzle-links) { grid-column: 1 / -1 }
.task:has(.tests) > .task-verdict:empty { margin-bottom: -.5em }
.task > .puzzle-links { grid-column: 2 }
.task:has(.tests) > :is(.task-body, .task-controls.all) { flex: none; min-height: 0 }
.task:has(.tests) [data-field="afresh"], .task:has(.tests) > .task-head:not(:has(i, .task-point)) { display: none }
.task:has(.tests) .task-buttons button { flex: none; padding: 0; border: 0; background: none; color: var(--text-blue); font-size: .93em }
.task:has(.tests) > .task-buttons { align-self: start }
.picture:has(> .task-verdict) + .side .task:has(.tests) .task-controls { order: 0 }
`;

export class PuzzlePanel {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    /** The test, the trial and its state, for which the playhead was last placed. @type {string | undefined} */
    this.placed = undefined;
    /** The same for the last trial that was reported as played. */
    this.reported = "";
    /** @type {Sample | undefined | null} null if the meter is out of date */
    this.sampleShown = null;
    /** Whether a test has just ended. Its verdict comes with the card, which may arrive after the film. */
    this.awaitsVerdict = false;
    this.name = h("span");
    this.value = h("b", { class: "value" });
    this.bar = h("i");
    this.mark = h("u");
    this.meter = h("div", { class: "meter", role: "meter", "aria-valuemin": "0", "aria-valuemax": "1" }, this.bar, this.mark);
    this.limit = h("span");
    this.period = h("span");
    this.costName = h("span");
    this.cost = h("b");
    this.costRow = h("p", {}, this.costName, this.cost);
    const rows = [h("p", {}, this.name, this.value), this.meter, h("p", {}, this.limit, this.period), this.costRow];
    this.gauges = h("div", { class: "gauges" }, h("style", {}, PUZZLE_STYLE), ...rows);
    this.button = h("button", { type: "button", class: "strong", onclick: () => this.test() });
    this.list = h("ol");
    this.note = h("p");
    this.status = h("span", { role: "status" });
    this.tests = h("div", { class: "tests" }, this.button, this.list, this.note, this.status);
    this.back = h("button", { type: "button", onclick: () => this.leave("design") });
    this.again = h("button", { type: "button", onclick: () => this.leave("afresh") });
    this.links = h("div", { class: "puzzle-links" }, this.back, this.again);
  }

  /** A question on the same lab takes the card for itself. @returns {Puzzle | undefined} */
  get puzzle() {
    const { lab, model } = this.player;
    return model.get("card")?.kind === "task" ? lab?.panel?.puzzle : undefined;
  }

  get hasTrial() {
    return this.puzzle?.shown !== undefined;
  }

  /** Whether the trial on screen has yet to show its result. */
  get isTesting() {
    const { puzzle } = this;
    return puzzle?.shown !== undefined && puzzle.trials[puzzle.shown][1] === "untested";
  }

  /** The numbers of the trials that Python is computing, from 0. Undefined if the test does not wait for Python. */
  get computing() {
    const { puzzle, player } = this;
    const asked = player.lab?.unanswered.find(({ question }) => TEST_CONTROLS.includes(String(question.control)));
    if (!puzzle || !asked) return undefined;
    const { control, value } = asked.question;
    const numbers = [...puzzle.trials.keys()];
    if (control === "trial") return [Number(value)];
    if (value === "play") return [0];
    // A test stops at its first failure.
    if (!puzzle.is_passed) return [];
    return value === "all" ? numbers.slice(Number(puzzle.shown) + 1) : numbers.filter((number) => number === Number(value) + 1);
  }

  /** @param {Pair} pair */
  pick(pair) {
    return pair[this.player.language === "zh" ? 1 : 0];
  }

  /** @param {keyof typeof PUZZLE_WORDS} name */
  word(name) {
    return this.pick(PUZZLE_WORDS[name]);
  }

  /** Follow the film and the language. */
  fill() {
    const { puzzle, player } = this;
    if (!puzzle) return [this.gauges, this.tests, this.links].forEach((part) => part.remove());
    if (!this.gauges.parentElement) {
      player.task.controls.before(this.gauges);
      player.task.controls.after(this.tests);
      player.task.element.append(this.links);
    }
    const { meter, cost } = puzzle;
    writeText(this.name, this.pick(meter.name));
    writeText(this.limit, this.pick(meter.limit));
    writeText(this.period, this.pick(meter.period));
    writeText(this.costName, cost ? this.pick(cost.name) : "");
    writeText(this.note, this.pick(puzzle.note));
    writeText(this.back, this.word("back"));
    writeText(this.again, this.word("again"));
    this.costRow.hidden = !cost;
    this.back.hidden = !this.hasTrial;
    this.meter.setAttribute("aria-label", this.pick(meter.name));
    this.mark.style.left = `${100 * meter.mark}%`;
    this.sampleShown = null;
    this.showProgress();
    this.placePlayhead(puzzle);
    if (this.awaitsVerdict) requestAnimationFrame(() => this.revealVerdict());
  }

  /** Show how far the test is, also while Python computes a trial, which can take many seconds. */
  showProgress() {
    const { puzzle, computing } = this;
    if (!puzzle) return;
    const offer = this.word(this.isTesting ? "skip" : "test");
    writeText(this.button, computing ? this.describeComputing(computing, puzzle.trials.length) : offer);
    this.fillTrials(puzzle, computing ?? []);
  }

  /**
   * @param {number[]} numbers
   * @param {number} count of all trials
   */
  describeComputing(numbers, count) {
    if (!numbers.length) return this.word("computingResult");
    if (count === 1) return this.word("computingOnly");
    const form = this.word(numbers.length > 1 ? "computingRest" : "computingOne");
    return form.replace("{first}", String(numbers[0] + 1)).replace("{count}", String(count));
  }

  revealVerdict() {
    const { verdict, element } = this.player.task;
    if (!verdict.children.length) return;
    this.awaitsVerdict = false;
    (verdict.parentElement === element ? this.links : verdict).scrollIntoView({ block: "nearest" });
  }

  /**
   * The rows stay, so that the keyboard keeps its place.
   * @param {Puzzle} puzzle
   * @param {number[]} computing
   */
  fillTrials({ trials, shown }, computing) {
    this.list.setAttribute("aria-label", this.word("trials"));
    const news = trials.flatMap(([name, known], number) => {
      const stateOnScreen = number === shown && this.isTesting ? "running" : known;
      const state = computing.includes(number) ? "computing" : stateOnScreen;
      const button = (this.list.children[number] ?? this.list.appendChild(this.buildRow(number))).firstChild;
      const [sign, label, remark] = button.children;
      const sentence = `${this.pick(name)}: ${this.word(state)}`;
      button.className = state;
      button.setAttribute("aria-label", sentence);
      button.setAttribute("aria-current", String(number === shown));
      button.setAttribute("aria-disabled", String(known === "untested" || this.isTesting));
      writeText(sign, TRIAL_SIGNS[state]);
      writeText(label, this.pick(name));
      writeText(remark, number === shown ? this.word("shown") : "");
      const isNews = state === "computing" || (this.isTesting && (number === shown || number + 1 === shown));
      return isNews ? sentence : [];
    });
    writeText(this.status, news.join(". "));
  }

  /** @param {number} number */
  buildRow(number) {
    const onclick = () => button.getAttribute("aria-disabled") === "true" || this.ask({ control: "trial", value: number });
    const button = h("button", { type: "button", onclick }, h("i"), h("span"), h("small"));
    return h("li", {}, button);
  }

  /** A film can name only a frame to begin with, but a trial begins and stops between two. @param {Puzzle} puzzle */
  placePlayhead({ test, shown, begin_us: begin, stop_us: stop }) {
    const { clock, film } = this.player;
    const place = `${test} ${shown} ${this.isTesting}`;
    const isNew = place !== this.placed && this.placed !== undefined;
    this.placed = place;
    if (!isNew || shown === undefined) return;
    if (!film.plays) clock.pause();
    clock.seek(film.plays ? begin : stop);
    this.awaitsVerdict = !film.plays;
  }

  /** Follow the clock. */
  show() {
    const { puzzle, player } = this;
    if (!puzzle) return;
    if (this.isTesting) this.steer(puzzle);
    const sample = puzzle.meter.samples.findLast(([time]) => time <= player.clock.time);
    if (sample === this.sampleShown) return;
    this.sampleShown = sample;
    const [, share, isMet, value, cost] = sample ?? [0, 0, true, ["–", "–"], null];
    writeText(this.value, this.pick(value));
    this.bar.style.width = `${100 * share}%`;
    this.gauges.classList.toggle("missed", !isMet);
    this.meter.setAttribute("aria-valuenow", String(share));
    this.meter.setAttribute("aria-valuetext", `${this.pick(value)}, ${this.limit.textContent}`);
    if (puzzle.cost) writeText(this.cost, this.pick(cost ?? puzzle.cost.tested) + this.pick([", ", "，"]) + this.pick(puzzle.cost.par));
  }

  /** Hurry while nothing goes wrong, and report the trial when it has reached its end or its failure. @param {Puzzle} puzzle */
  steer({ shown, begin_us: begin, trouble_us: trouble, stop_us: stop }) {
    const { clock, film, lab } = this.player;
    const hasNoStepLeft = (film.times[clock.index + 1] ?? Infinity) > stop;
    if (clock.time < stop && (clock.playing || !hasNoStepLeft)) {
      const [from, to, longestMs] = clock.time < trouble ? [begin, trouble, CALM_MS] : [trouble, stop, TROUBLE_MS];
      if (clock.playing && clock.time >= begin) clock.hurry = Math.max(1, (clock.atOf(to) - clock.atOf(from)) / longestMs);
    } else if (this.reported !== this.placed && !lab?.unanswered.length) {
      this.reported = String(this.placed);
      clock.pause();
      clock.seek(stop);
      lab?.send({ control: "trial_seen", value: shown }, true);
    }
  }

  test() {
    const { player } = this;
    this.ask({ control: "test", value: this.isTesting ? "all" : "play" });
    if (!player.root.classList.contains("beside")) player.main.scrollIntoView({ block: "nearest" });
  }

  /** A second click must not skip the test that the first one has begun. @param {{control: string, value: unknown}} question */
  ask(question) {
    if (!this.computing) this.player.ask(question);
  }

  /** Return to the reader's own run, and let it play. @param {string} control */
  async leave(control) {
    const { player } = this;
    const { lab } = player;
    if (control === "design") this.button.focus({ preventScroll: true }); // the button that was pressed disappears
    player.clock.pause();
    await lab?.send({ control, value: true }, true);
    if (!this.hasTrial && lab?.panel?.min_slowdown && !player.isStill()) lab.play();
    player.run();
  }
}

/**
 * Change a text only if it differs, because a screen reader would repeat it.
 * @param {HTMLElement} element
 * @param {string} text
 */
function writeText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}
