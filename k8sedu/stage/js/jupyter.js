// The way from a widget to its kernel, and what Jupyter knows about that way. VS Code, Colab and marimo show a widget less of it, or nothing.

/** @import { Message, Trouble } from "./requests.js" */

export class KernelLine {
  /** @param {{get(name: string): any, send(message: object): void, widget_manager?: any}} model */
  constructor(model) {
    this.model = model;
    this.key = model.get("key");
    /** JupyterLab's own types are not installed. @type {any} */
    this.kernel = undefined;
    /** ipywidgets' model, of which anywidget shows only a part. @type {any} */
    this.whole = undefined;
    this.isClosed = false;
    /** Whether the kernel is busy with a widget's message, and not with a cell. */
    this.isAnswering = false;
    this.heardCount = 0;
    /** @type {(() => void)[]} */
    this.disconnectors = [];
    try {
      const { kernel } = model.widget_manager;
      if (kernel?.hasComm?.(this.key)) this.kernel = kernel;
      // This is not awaited, because anywidget would wait for it in turn.
      model.widget_manager.get_model(this.key).then((/** @type {unknown} */ whole) => (this.whole = whole), () => {});
    } catch {
      // This front end has no manager of widgets.
    }
  }

  /** @param {{reconnected(): void, ranCell(): void}} listener */
  follow(listener) {
    this.connect(this.kernel?.connectionStatusChanged, (status) => status === "connected" && listener.reconnected());
    this.connect(this.kernel?.iopubMessage, ({ header, parent_header: parent, content }) => {
      if (header.msg_type !== "status") return;
      if (content.execution_state === "busy") this.isAnswering = parent.msg_type !== "execute_request";
      else if (parent.msg_type === "execute_request") listener.ranCell();
    });
  }

  /**
   * @param {any} signal
   * @param {(value: any) => unknown} listener
   */
  connect(signal, listener) {
    const slot = (/** @type {unknown} */ _, /** @type {unknown} */ value) => listener(value);
    signal?.connect(slot);
    this.disconnectors.push(() => signal?.disconnect(slot));
  }

  close() {
    this.isClosed = true;
    for (const disconnect of this.disconnectors) disconnect();
  }

  /** @param {Message} message */
  post(message) {
    try {
      this.model.send(message);
    } catch (error) {
      console.debug("k8sedu: a message could not be sent", error); // it counts as lost, and `diagnose` finds the reason
    }
  }

  /** @returns {Trouble} */
  diagnose() {
    const { kernel } = this;
    // JupyterLab forgets its comms when the kernel ends or restarts, also by itself.
    if (this.isClosed || this.whole?.comm_live === false || kernel?.hasComm(this.key) === false) return "gone";
    if (!kernel) return "silent";
    if (kernel.connectionStatus !== "connected") return "offline";
    return kernel.status === "busy" && !this.isAnswering ? "busy" : "silent";
  }

  /** A kernel that has restarted while the connection was down ignores the widget's messages, and JupyterLab does not know. */
  async lookForWidget() {
    const { heardCount } = this;
    const reply = await this.kernel?.requestCommInfo({ target_name: "jupyter.widget" }).catch(() => {});
    const isMissing = reply?.content.status === "ok" && !(this.key in reply.content.comms);
    if (isMissing && heardCount === this.heardCount) this.isClosed = true;
  }
}
