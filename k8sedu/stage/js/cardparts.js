// The heading, the notes and the verdict of every card: beside a lab (task.js), and in a lesson (course/steps/card.js).

import { h } from "./parts.js";

export const CARD_STYLE = `
.task-text p { margin: 0 0 .5em }
.task-text p:last-child { margin-bottom: 0 }
.task-text pre { margin: .3em 0; white-space: pre-wrap; overflow-wrap: anywhere }
.task-text code { font-size: .92em; overflow-wrap: anywhere }
.task-text code span { display: inline-block; max-width: 100%; word-break: break-all }
.task-text a { color: var(--text-blue) }
:is(.task-text, .k8sedu-card) img { max-width: 100%; background: #fff }
:is(.task-text, .k8sedu-card) math[display] { margin: .4em 0; padding: .15em 0; overflow: auto hidden }
.task-head { display: flex; flex-wrap: wrap; align-items: center; gap: 4px; color: var(--muted); font-size: .93em }
.task-head span:first-child { flex: 1 0 auto }
.task-point { color: var(--text-green) }
.task-note { margin-top: .7em; padding-left: .7em; border-left: 3px solid var(--line) }
.task-reply { padding: .65em .8em; border: 1px solid var(--orange); border-radius: 8px; background: var(--wash-orange); user-select: text }
.task-reply .task-word { display: block; font-size: 1.1em; color: var(--text-orange) }
.task-reply .task-text:not(:empty) { margin-top: .25em }
.task-reply.right { border-color: var(--green); background: var(--wash-green) }
.task-reply.right .task-word { color: var(--text-green) }
.task-reply.wrong { border-color: var(--vermillion); background: var(--wash-vermillion) }
.task-reply.wrong .task-word { color: var(--text-vermillion) }
`;

/** @type {Record<string, string>} */
export const VERDICT_SIGNS = { right: "✓", wrong: "✕", open: "…" };

/**
 * Make an element from the author's HTML. Code wraps between its words, not after a hyphen.
 * @param {string} tag
 * @param {string} html
 * @returns {HTMLElement}
 */
export function authored(tag, html, kind = "") {
  const element = Object.assign(h(tag, { class: `task-text ${kind}` }), { innerHTML: html });
  for (const code of element.querySelectorAll("code")) {
    code.replaceChildren(...code.textContent.split(/(\s+)/).map((/** @type {string} */ part) => (part.trim() ? h("span", {}, part) : part)));
  }
  return element;
}

/**
 * @param {string} heading
 * @param {string} [point] the words for a point that the reader has earned with an earlier attempt
 * @returns {HTMLElement[]}
 */
export function headParts(heading, point) {
  return [h("span", {}, heading), ...(point ? [h("span", { class: "task-point" }, `✓ ${point}`)] : [])];
}

/**
 * @param {{kind: string, word: string, text: string}} verdict
 * @returns {HTMLElement}
 */
export function verdictBox({ kind, word, text }) {
  const sign = h("span", { "aria-hidden": "true" }, `${VERDICT_SIGNS[kind]} `);
  return h("div", { class: `task-reply ${kind}` }, h("b", { class: "task-word" }, sign, word), authored("div", text));
}
