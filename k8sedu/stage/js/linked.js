// A player that has a Python to ask: in a notebook (widget.js), or in a live page (live.js). A saved page has none of this.

import { withPatches } from "./patches.js";
import player from "./player.js";
import { RunningLab } from "./running.js";
import { TroubleNotice } from "./trouble.js";
import { UnrestoredList } from "./unrestored.js";

/** @import { Model } from "./patches.js" */
/** @import { Requests } from "./requests.js" */

/**
 * Show the player, and return it with the function that removes it.
 * @param {Model & {requests: Requests}} model
 * @param {HTMLElement} el
 * @param {unknown} [LongRun]
 */
export function renderLinked(model, el, LongRun) {
  const closePlayer = player.render({ model: withPatches(model), el }, LongRun, RunningLab);
  const view = /** @type {any} */ (el.lastElementChild).k8sedu;
  // A task's verdict waits for the step to arrive.
  const waits = () => view.longRun.isWaiting || view.task.isShown;
  const showsProgress = () => Boolean(view.lab?.puzzle.computing);
  view.notice = new TroubleNotice(model.requests, { isChinese: () => view.language === "zh", waits, showsProgress });
  view.root.append(view.notice.style, view.notice.element);
  const unrestored = new UnrestoredList(view);
  const fillUnrestored = () => unrestored.fill();
  view.controls.unrestored = unrestored;
  view.controls.remark.before(unrestored.element);
  fillUnrestored();
  model.on("change:unrestored", fillUnrestored);
  const close = () => {
    model.off("change:unrestored", fillUnrestored);
    view.notice.close();
    closePlayer();
  };
  return { view, close };
}
