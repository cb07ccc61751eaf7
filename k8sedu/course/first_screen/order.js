// Reports the order that is chosen on the first screen to the kernel.

import { connect, connectionOf } from "../../stage/js/connection.js";

export default {
  initialize: connect,

  /** @param {{model: import("../../stage/js/patches.js").Model}} widget */
  render(widget) {
    const { model } = connectionOf(widget.model);
    let reported = model.get("title");
    const report = () => {
      const order = document.querySelector(`.k8sedu-map[data-key="${model.get("key")}"]`)?.getAttribute("data-order");
      if (!order || order === reported) return;
      reported = order;
      model.send({ title: order });
    };
    document.addEventListener("k8sedu-order", report);
    report(); // the reader may have chosen before this widget had loaded
    return () => document.removeEventListener("k8sedu-order", report);
  },
};
