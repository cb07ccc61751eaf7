// The player as a widget of a notebook.

import { connect, connectionOf } from "./connection.js";
import { renderLinked } from "./linked.js";
import { Stretches } from "./stretches.js";

/** @import { Model } from "./patches.js" */

const AFTER_CELL_MS = 1000; // Run All needs only one check

export const playerWidget = {
  initialize: connect,

  /** @param {{model: Model, el: HTMLElement}} widget */
  render({ model, el }) {
    const connection = connectionOf(model);
    const { view, close } = renderLinked(connection.model, el, Stretches);
    // A cell may have changed the lab. Regular checks would also find a lost update, but a hub would never see the kernel as idle.
    const check = () => view.isLive && !view.isOutOfSight && connection.doubt();
    let timer = 0;
    const checkSoon = () => {
      clearTimeout(timer);
      timer = setTimeout(check, AFTER_CELL_MS);
    };
    connection.mirror.on("cell", checkSoon);
    view.el.addEventListener("pointerenter", check);
    return () => {
      clearTimeout(timer);
      connection.mirror.off("cell", checkSoon);
      close();
    };
  },
};
