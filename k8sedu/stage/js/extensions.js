// Names the extension that JupyterLab or Notebook 7 lacks. It reads the server's list, because a timeout would blame a slow server.

// The notice replaces Jupyter's error box, and the advice to run the notebook.
const NOTICE_STYLE = `
.k8sedu-no-widgets { max-width: 46em; margin: .5em 0; padding: .3em 1em; border-left: 4px solid #E69F00 }
.jp-OutputArea-child:has(.k8sedu-no-widgets) + .jp-OutputArea-child:has(.jupyter-widgets-error-widget),
.jp-OutputArea-child:has(.k8sedu-no-widgets) ~ .jp-OutputArea-child .k8sedu-no-widgets,
.k8sedu-no-widgets:has(~ * .k8sedu-card.answer),
.k8sedu-no-widgets ~ * .k8sedu-card.question .waits { display: none }`;

/**
 * @param {string} key the class of the element for the notice
 * @param {Record<string, string>} packages the Python package of each extension
 * @param {string} sentence
 */
export function checkExtensions(key, packages, sentence) {
  /** @type {{federated_extensions?: {name: string}[], disabledExtensions?: string[]}} */
  const config = JSON.parse(document.getElementById("jupyter-config-data")?.textContent || "{}");
  const installed = config.federated_extensions?.map(({ name }) => name);
  if (!installed) return; // VS Code and Colab load widgets in their own ways
  const missing = Object.keys(packages).find((name) => !installed.includes(name) || config.disabledExtensions?.includes(name));
  if (!missing) return;
  for (const notice of document.querySelectorAll(`.jp-OutputArea .${key}`)) {
    const words = sentence.replaceAll("{}", packages[missing]).replace(/`(.*)`/, "<code>$1</code>");
    notice.className = "k8sedu-no-widgets";
    notice.innerHTML = `<style>${NOTICE_STYLE}</style>${words}`;
    notice.parentElement?.prepend(notice);
    for (const film of notice.parentElement?.querySelectorAll(".k8sedu-film") ?? []) film.removeAttribute("data-live");
  }
}
