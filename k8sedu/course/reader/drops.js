// JupyterLab waits forever for a cell whose request or reply was lost with the connection, and the lesson would wait with it.

const LAST_OUTPUT_MS = 1000; // outputs travel on another channel than replies, and may come a little later

export class Drops {
  /**
   * JupyterLab's own types are not installed, so its objects are `any`.
   * @param {any} panel
   * @param {{listRunning(): any[], dropped(): void, recovered(lostCells: any[]): void}} lesson
   */
  constructor(panel, lesson) {
    this.session = panel.sessionContext;
    this.lesson = lesson;
    /** How often the connection has dropped. */
    this.count = 0;
    let wasConnected = this.session.session?.kernel?.connectionStatus === "connected";
    this.session.connectionStatusChanged.connect((/** @type {unknown} */ _, /** @type {string} */ status) => {
      const isConnected = status === "connected";
      const isRestart = /restarting|dead/.test(this.session.session?.kernel?.status ?? "dead");
      if (wasConnected && !isConnected && !isRestart) {
        this.count += 1;
        lesson.dropped();
      }
      if (isConnected && this.count) this.cancelLostRuns().catch(() => {}); // a restart cancels them itself
      wasConnected = isConnected;
    }, panel);
  }

  async cancelLostRuns() {
    const runs = this.lesson.listRunning().map((cell) => ({ cell, future: cell.outputArea.future, hasEnded: false }));
    for (const run of runs) run.future?.done.catch(() => {}).then(() => (run.hasEnded = true));
    if (runs.length) {
      await this.session.session.kernel.requestKernelInfo(); // the kernel answers in order, so after every cell that has reached it
      await new Promise((resolve) => setTimeout(resolve, LAST_OUTPUT_MS));
    }
    const lost = runs.filter(({ future, hasEnded }) => future && !hasEnded);
    for (const { future } of lost) future.dispose();
    this.lesson.recovered(lost.map(({ cell }) => cell));
  }
}
