// The answer cells of a homework notebook's labs. A kernel can neither write a cell nor read one that has not run.

/** @typedef {{CodeCell: any, NotebookActions: any}} Jupyter */

/**
 * Of several copies of a cell, the last one is graded.
 * @param {any} notebook
 * @param {string} name
 */
function findGradedCell(notebook, name) {
  const cell = notebook?.widgets.findLast((/** @type {any} */ { model }) => model.getMetadata("nbgrader")?.grade_id === name);
  return cell?.model.type === "code" ? cell : undefined;
}

/** @param {any} cell */
const isLabAnswer = (cell) => Boolean(cell?.model.getMetadata("k8sedu")?.lab_answer);

/**
 * "Use as my answer" writes the lab's script into its answer cell, and runs that cell and its checks.
 * The lab's card sends the event when the student clicks (stage/js/answer.js). No other cell can be written this way.
 * @param {any} tracker
 * @param {Jupyter} jupyter
 */
export function takeAnswers(tracker, jupyter) {
  document.addEventListener("k8sedu-answer", async (event) => {
    const { cell: name, source } = /** @type {CustomEvent} */ (event).detail;
    const panel = tracker.find((/** @type {any} */ { node }) => event.composedPath().includes(node));
    const answer = findGradedCell(panel?.content, name);
    if (!isLabAnswer(answer)) return;
    event.preventDefault();
    answer.model.sharedModel.setSource(source);
    for (const cell of [answer, findGradedCell(panel.content, `${name}-tests`)]) {
      if (cell) await jupyter.CodeCell.execute(cell, panel.sessionContext);
    }
  });
  runAnswersFirst(tracker, jupyter);
  tracker.forEach(reportEdits);
  tracker.widgetAdded.connect((/** @type {unknown} */ _, /** @type {any} */ panel) => reportEdits(panel));
}

/**
 * Run an answer cell before its lab or its checks, so that they read the text on the screen.
 * @param {any} tracker
 * @param {Jupyter} jupyter
 */
function runAnswersFirst(tracker, { CodeCell, NotebookActions }) {
  /** @type {Set<unknown>} the cells that the current command, such as Run All, has already sent */
  const sent = new Set();
  const markSent = (/** @type {unknown} */ cell) => {
    sent.add(cell);
    setTimeout(() => sent.delete(cell));
  };
  NotebookActions.executionScheduled.connect((/** @type {unknown} */ _, /** @type {any} */ { notebook, cell }) => {
    const source = cell.model.sharedModel.getSource();
    if (source.trim()) markSent(cell);
    const name = /(?:\.lab|\bearns=|\bcheck)\(["'](\w+)["']/.exec(source)?.[1];
    const answer = name ? findGradedCell(notebook, name) : undefined;
    const panel = tracker.find((/** @type {any} */ { content }) => content === notebook);
    if (!panel || !isLabAnswer(answer) || sent.has(answer)) return;
    markSent(answer);
    // An empty cell never reaches the kernel, which would keep its earlier text.
    const metadata = { ...answer.model.metadata, cellId: answer.model.id };
    if (!answer.model.sharedModel.getSource().trim()) panel.sessionContext.session?.kernel?.requestExecute({ code: "#" }, true, metadata);
    // With this tag, an error in the answer does not cancel the cell that reports it.
    else CodeCell.execute(answer, panel.sessionContext, { tags: ["raises-exception"] }).catch(console.debug);
  });
}

/**
 * Tell the labs of a notebook the current text of their answer cells.
 * @param {any} panel
 */
function reportEdits(panel) {
  const read = (/** @type {string} */ name) => findGradedCell(panel.content, name)?.model.sharedModel.getSource();
  const detail = { notebook: panel.node, read };
  panel.content.modelContentChanged.connect(() => document.dispatchEvent(new CustomEvent("k8sedu-edit", { detail })));
}
