// anywidget 0.11 gives a model two seconds to load. After a longer stall it still draws the widget, but drops all messages from the kernel.
// It has no way to try again, so this hands the messages to ipywidgets' own handler, and asks the kernel for the state that was missed.

/** @param {{model: {get: (name: string) => string, widget_manager?: any}}} widget */
export function surviveStall({ model }) {
  /** @param {any} whole ipywidgets' model, of which anywidget shows only a part */
  const reconnect = (whole) => {
    const handle = Object.getPrototypeOf(Object.getPrototypeOf(whole))._handle_comm_msg;
    whole.comm.on_msg(handle.bind(whole));
    whole.comm.send({ method: "request_state" }, {});
  };
  // A healthy model ignores a message without a method. This is not awaited, because anywidget would wait for it in turn.
  const probe = (/** @type {any} */ whole) => whole._handle_comm_msg({ content: { data: {} } }).catch(() => reconnect(whole));
  Promise.resolve().then(() => model.widget_manager.get_model(model.get("key"))).then(probe).catch(() => {}); // other hosts have no such model
}
