// Decides which file opens when the reader follows an address or a link to a lesson.

const LINK = "rendermime:handle-local-link";
const OPENING = [LINK, "docmanager:open", "filebrowser:open-path"];

/**
 * Lead a lesson's former path to today's, and start the kernel of a linked lesson while its notebook loads.
 * JupyterLab has no hook for either, but addresses, links and restored tabs all open by a command.
 * @param {any} app
 * @param {Map<string, string>} moved
 * @param {Map<string, string>} redirects the working copies to which links lead, by their lessons' usual paths
 * @param {(path: string) => boolean} isClosedLesson
 */
export function prepareOpening({ commands, serviceManager: { contents, sessions } }, moved, redirects, isClosedLesson) {
  const execute = commands.execute.bind(commands);
  const exists = (/** @type {string} */ path) => contents.get(path, { content: false }).then(() => true, () => false);
  /** @type {(command: string, args: object, asked: string) => Promise<unknown>} */
  const open = async (command, args, asked) => {
    // A reader's own copy under the former name is opened as it is.
    const usual = moved.has(asked) && !(await exists(asked)) ? (moved.get(asked) ?? asked) : asked;
    const workingCopy = command === LINK ? redirects.get(usual) : undefined;
    const path = workingCopy && (await exists(workingCopy)) ? workingCopy : usual;
    if (command === LINK && isClosedLesson(path) && (await exists(path))) {
      // The notebook finds this session by its path. If the start fails, the notebook tries again and reports why.
      const session = { path, name: path.split("/").at(-1), type: "notebook", kernel: { name: "python3" } };
      await sessions.startNew(session, { kernelConnectionOptions: { handleComms: false } }).then((/** @type {any} */ started) => started.dispose(), () => {});
    }
    return execute(command, { ...args, path });
  };
  commands.execute = (/** @type {string} */ command, /** @type {any} */ args) => {
    const path = OPENING.includes(command) && typeof args?.path === "string" ? args.path.replace(/^\//, "") : "";
    return moved.has(path) || (command === LINK && (redirects.has(path) || isClosedLesson(path))) ? open(command, args, path) : execute(command, args);
  };
}
