// A shared link opens somebody else's work. The reader's own work stays where it is stored, and what they add to the link's is stored
// under that link. A task that the link has already solved earns no point.

import { recall, remember } from "./memory.js";
import { h } from "./parts.js";

const VISIT_WORDS = {
  shown: ["This comes from a shared link. Your own work is kept.", "这些内容来自分享的链接。你自己的内容已保留。"],
  continued: ["You are continuing from a shared link. Your earlier work is kept.", "你正在接着分享链接中的内容操作。你之前的内容已保留。"],
  leave: ["Back to my own work", "回到我自己的内容"],
};

/** Remove a link from the address bar, so that a reload does not open it again. */
export function dropLink() {
  if (!location.hash.startsWith("#k8sedu=")) return;
  try {
    history.replaceState(null, "", location.href.split("#")[0]);
  } catch (error) {
    console.debug("k8sedu: a page inside another one may not change its address", error);
  }
}

export class Visit {
  /**
   * @param {string} place the name of the lab or the cell
   * @param {string} link the end of the address
   */
  constructor(place, link) {
    this.place = place;
    this.link = link;
    const stored = recall(["visit", link]);
    /** @type {any} what the reader has made of the link's work; null before their first action */
    this.work = stored?.work ?? null;
    /** @type {string[]} the tasks that the link has solved */
    this.solved = stored?.solved ?? [];
    this.hasActed = this.work !== null;
    this.text = h("span", { role: "status" });
    this.notice = h("p", { class: "k8sedu-visit" }, this.text);
  }

  /**
   * Return the visit in which the reader last worked at a place, unless they have left it.
   * @param {string} place
   */
  static resume(place) {
    const link = recall(["visiting", place]);
    const visit = link && new Visit(place, link);
    return visit?.work ? visit : undefined;
  }

  /** @param {keyof typeof VISIT_WORDS} name */
  word(name) {
    return VISIT_WORDS[name][document.documentElement.lang.startsWith("zh") ? 1 : 0];
  }

  /**
   * Return the notice with the way back.
   * @param {() => void} showOwnWork
   */
  buildNotice(showOwnWork) {
    const onclick = () => {
      this.leave();
      dropLink();
      showOwnWork();
    };
    this.text.textContent = this.word(this.hasActed ? "continued" : "shown");
    this.notice.replaceChildren(this.text, h("button", { type: "button", onclick }, this.word("leave")));
    return this.notice;
  }

  /**
   * Return whether a task that is solved now is the reader's own achievement.
   * @param {string} task
   */
  credits(task) {
    if (!this.hasActed && !this.solved.includes(task)) this.solved.push(task);
    return !this.solved.includes(task);
  }

  /**
   * Store the work, once the reader has had a part in it.
   * @param {unknown} work
   */
  keep(work) {
    if (!this.hasActed) return;
    this.work = work;
    remember(["visit", this.link], { work, solved: this.solved });
    remember(["visiting", this.place], this.link);
    this.text.textContent = this.word("continued");
  }

  /** From now on, the page opens with the reader's own work. The link still leads to what they have added. */
  leave() {
    this.notice.remove();
    if (recall(["visiting", this.place])) remember(["visiting", this.place], null);
  }
}
