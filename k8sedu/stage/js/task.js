// The card beside a lab's picture: a task or a question, its controls, and its verdict.
// Python writes the card (course/steps/lab_cards.py) and hears what the reader does on it.

import { CARD_STYLE, VERDICT_SIGNS, authored, headParts, verdictBox } from "./cardparts.js";
import { keepChildren } from "./children.js";
import { receive } from "./kernel.js";
import { h } from "./parts.js";

/**
 * @typedef {object} Card
 * @property {"task" | "question"} kind
 * @property {string[]} keys the cards that this lab carries; their copies in the notebook hide
 * @property {string} [lang] the language of the lesson, which stays when the reader changes that of the picture
 * @property {string} heading such as "Task 2 of 3"
 * @property {string} [point] says that the task was solved earlier
 * @property {string[]} progress "done", "now" or "open" for each card
 * @property {string} text HTML by the lesson's author, as are the other texts
 * @property {string[] | null} controls null for all
 * @property {{label: string, mark: string, is_chosen: boolean}[]} choices
 * @property {{kind: string, word: string, text: string} | null} verdict
 * @property {string[]} notes the hints so far, and the solution
 * @property {{id: string, label: string, is_main: boolean}[]} buttons
 * @typedef {import("./patches.js").Model} Model
 * @typedef {{model: Model, clock: {playing: boolean}, lab?: {isRunning: boolean}, controls: {named(ids: string[] | null): Element[]}}} Host
 */

const TASK_STYLE = `
.task { display: flex; flex-direction: column; gap: .7em; min-height: 0; flex: 1; padding: 1em 1.15em; font-size: 1.077em; line-height: 1.4; overflow: hidden auto; scrollbar-width: thin }
.task[hidden], .task [hidden] { display: none }
.task-head i { width: 20px; height: 5px; border-radius: 3px; background: var(--line) }
.task-head i.done { background: var(--green) }
.task-head i.now { background: var(--blue) }
.task-body { flex: 0 1 auto; min-height: 4.2em; overflow-y: auto; scrollbar-width: thin; user-select: text }
.task:has(.task-verdict > .right) > .task-body { flex-shrink: 1000 }
.task-choices { display: flex; flex-direction: column; gap: .55em }
.task-controls { display: flex; flex-wrap: wrap; gap: .7em .55em }
.task-controls.all { flex: 0 10000 auto; min-height: 3.2em; margin: -4px; padding: 4px; overflow: hidden auto; scrollbar-width: thin }
.task-controls, .task > .task-verdict { font-size: .93em }
.task-controls:empty, .task-choices:empty, .task-buttons:empty { display: none }
.task .task-choice { display: flex; gap: .5em; justify-content: space-between; height: auto; padding: .5em .7em; text-align: left }
.task .task-choice { white-space: normal; font: inherit; color: var(--ink); background: var(--paper); border: 1px solid var(--grey); border-radius: 8px }
.task .task-choice[aria-pressed="true"] { font-weight: 600; border: 2px solid var(--blue) }
.task .task-choice.right { border: 2px solid var(--green) }
.task .task-choice.wrong { border: 2px solid var(--vermillion) }
.task-verdict { flex: 0 1 auto; margin-top: auto; min-height: 5.6em; overflow-y: auto; scrollbar-width: thin }
.task-verdict:empty { min-height: 0; margin-bottom: -.7em }
.task-buttons { display: flex; gap: .6em }
.task-buttons button { flex: 1 1 auto; min-height: 2.45em; border-radius: 8px }
.task-buttons .strong { font-weight: 600 }
.player:has(.picture > .task-verdict) { overflow: clip }
.picture:has(> .task-verdict) + .side { order: -1 }
.picture:has(> .task-verdict) + .side .task-controls { order: 1 }
.picture:has(> .task-verdict) + .side .task-body { min-height: 0 }
.picture:has(> .task-verdict) + .side .task .harmful { flex-basis: auto }
.picture > .task-verdict { position: sticky; bottom: 6px; z-index: 1; min-height: 0; max-height: 40vh; margin: 8px 0 0; font-size: 1.077em }
`;

export class TaskCard {
  /** @param {Host} player */
  constructor(player) {
    this.player = player;
    /** @type {Card | undefined} */
    this.cardShown = undefined;
    this.head = h("div", { class: "task-head" });
    this.body = h("div", { class: "task-body", id: "task-body", tabindex: "0" });
    this.choices = h("div", { class: "task-choices", role: "group", "aria-labelledby": "task-body" });
    this.controls = h("div", { class: "task-controls" });
    this.verdict = h("div", { class: "task-verdict", role: "status", tabindex: "0" });
    this.buttons = h("div", { class: "task-buttons" });
    const parts = [this.head, this.body, this.choices, this.controls, this.verdict, this.buttons];
    this.element = h("div", { class: "task", role: "group", hidden: true }, h("style", {}, CARD_STYLE + TASK_STYLE), ...parts);
  }

  /** @returns {Card | undefined} */
  get card() {
    const card = this.player.model.get("card");
    return card?.kind ? card : undefined;
  }

  get isShown() {
    return Boolean(this.card);
  }

  fill() {
    const { card } = this;
    this.element.hidden = !card;
    if (!card) return;
    keepChildren(this.controls, this.player.controls.named(card.controls));
    // A running lab gets new films all the time, and a button that is replaced would lose a click.
    if (card === this.cardShown) return;
    this.cardShown = card;
    const page = /** @type {{k8seduCards?: Set<string>}} */ (/** @type {unknown} */ (window));
    for (const key of card.keys) (page.k8seduCards ??= new Set()).add(key);
    const focused = this.element.querySelector("[data-part]:focus")?.getAttribute("data-part");
    this.element.setAttribute("aria-label", card.heading);
    if (card.lang) for (const part of [this.head, this.body, this.choices, this.verdict, this.buttons]) part.lang = card.lang;
    const segments = card.progress.length > 1 ? card.progress.map((state) => h("i", { class: state })) : [];
    this.head.replaceChildren(...headParts(card.heading, card.point), ...segments);
    this.showText(card);
    this.controls.classList.toggle("all", !card.controls); // these scroll, so that the text and the verdict stay in view
    this.buttons.replaceChildren(...card.buttons.map((each) => this.button(each)));
    this.showVerdict();
    // The button that had the focus may be gone, and the keyboard must stay in the card.
    if (focused) (this.element.querySelector(`[data-part="${focused}"]`) ?? this.body).focus({ preventScroll: true });
  }

  /**
   * Without room beside the picture, the instruction and its controls go above it. The verdict goes below it, where it moves nothing.
   * @param {HTMLElement | null} picture null if the card is beside it
   */
  surround(picture) {
    const home = (this.isShown && picture) || this.element;
    if (this.verdict.parentElement !== home) home.insertBefore(this.verdict, home === picture ? null : this.buttons);
  }

  /** @param {Card} card */
  showText({ text, notes }) {
    const hasNewNote = notes.length > this.body.querySelectorAll(".task-note").length;
    const { scrollTop } = this.body;
    this.body.replaceChildren(authored("div", text), ...notes.map((note) => authored("div", note, "task-note")));
    this.body.scrollTop = hasNewNote ? this.body.scrollHeight : scrollTop;
  }

  // A verdict is about what is on screen, so it waits while the animation plays, except in a lab that keeps running.
  // Call this when playing starts or stops.
  showVerdict() {
    const { card } = this;
    if (!card) return;
    const verdict = this.player.clock.playing && !this.player.lab?.isRunning ? null : card.verdict;
    const hadFocus = this.choices.matches(":focus-within");
    this.choices.replaceChildren(...card.choices.map((choice, number) => this.choice(choice, number, Boolean(verdict))));
    if (hadFocus) this.choices.querySelector('[aria-pressed="true"]')?.focus({ preventScroll: true });
    this.verdict.tabIndex = verdict ? 0 : -1;
    if (!verdict) return this.verdict.replaceChildren();
    const box = verdictBox(verdict);
    // A screen reader would repeat a verdict that is written again.
    if (box.outerHTML !== this.verdict.innerHTML) this.verdict.replaceChildren(box);
  }

  /**
   * @param {Card["choices"][number]} choice
   * @param {number} number
   * @param {boolean} isJudged
   */
  choice({ label, mark, is_chosen: isChosen }, number, isJudged) {
    const shown = isJudged ? mark : "";
    const attributes = {
      type: "button",
      class: `task-choice ${shown}`,
      "data-part": `choice-${number}`,
      "aria-pressed": String(isChosen),
      onclick: () => this.send({ card: "answer", choice: number }),
    };
    return h("button", attributes, authored("span", label), h("span", {}, VERDICT_SIGNS[shown] ?? ""));
  }

  /** @param {object} request */
  async send(request) {
    receive(this.player, await this.player.model.send(request));
  }

  /** @param {Card["buttons"][number]} button */
  button({ id, label, is_main: isMain }) {
    const attributes = {
      type: "button",
      class: isMain ? "strong" : "",
      "data-part": id,
      onclick: () => this.send({ card: id }),
    };
    return h("button", attributes, label);
  }
}
