// The saved actions that a lab could not repeat (see stage/widgets/stored_actions.py).

import { h } from "./parts.js";

/** @import { Player } from "./types.js" */

const UNRESTORED_HEADING = ["These saved actions could not be restored, but they stay saved:", "以下已保存的操作无法恢复，但仍会保留："];
const UNRESTORED_STYLE = `
.unrestored:not(:empty) { margin-top: calc(6 * var(--u)); padding: calc(8 * var(--u)) calc(16 * var(--u)) }
.unrestored:not(:empty) { background: var(--wash-orange); border-top: 1px solid var(--tint-orange) }
.unrestored ul { max-height: 7em; margin: calc(4 * var(--u)) 0 0; padding-left: 1.4em; overflow: auto; overflow-wrap: anywhere; list-style: disc }
`;

export class UnrestoredList {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    this.content = "";
    this.element = h("div", { class: "unrestored" });
  }

  /** Follow the model and the player's language. */
  fill() {
    const { model, language } = this.player;
    /** @type {string[][]} */
    const wordings = [UNRESTORED_HEADING, ...(model.get("unrestored") ?? [])];
    const [heading, ...actions] = wordings.map(([english, chinese]) => (language === "zh" ? chinese : english));
    const content = JSON.stringify([heading, actions]);
    if (content === this.content) return; // the reader may be scrolling through the list
    this.content = content;
    const items = actions.map((action) => h("li", {}, action));
    const parts = [h("style", {}, UNRESTORED_STYLE), h("p", {}, heading), h("ul", { tabindex: 0 }, ...items)];
    this.element.replaceChildren(...(items.length ? parts : []));
  }
}
