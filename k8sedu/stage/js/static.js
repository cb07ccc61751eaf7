// The same player in a page without a kernel: a model that answers from the page itself. Mounts every film that has not been mounted yet.

// A site stores a film once for both languages, and adds "#zh" on a Chinese page (see shared_data.py).
const unpack = async (text) => {
  const [packed, language] = text.split("#"), bytes = Uint8Array.from(atob(packed), (char) => char.charCodeAt(0));
  const json = await new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))).text();
  return JSON.parse(language ? json.replaceAll('"language":"en"', `"language":"${language}"`) : json);
};

const modelOf = (state, markup) => ({
  get: (name) => state[name],
  set: (name, value) => (state[name] = value),
  on: () => {},
  off: () => {},
  save_changes: () => {},
  send: () => {
    const style = "body{margin:0}@media(prefers-color-scheme:dark){body{background:#111418}}";
    const html = `<!doctype html><html><head><meta charset="utf-8"><title>k8sedu</title><style>${style}</style></head><body>${markup}</body></html>`;
    return { html, name: "k8sedu.html" };
  },
});

// One film after the other, from the top of the page, with time to show each: on a slow telephone the first one is there early.
const waitingFilms = [];
const inTurn = (element, show) => {
  waitingFilms.push([element, show]);
  if (waitingFilms.length === 1) queueMicrotask(nextFilm); // after the others were added
};
const nextFilm = async () => {
  const isAbove = ([a], [b]) => (a.compareDocumentPosition(b) & Node.DOCUMENT_POSITION_FOLLOWING ? -1 : 1);
  const first = waitingFilms.sort(isAbove)[0];
  try {
    await first[1]();
  } finally {
    waitingFilms.splice(waitingFilms.indexOf(first), 1);
    if (waitingFilms.length) setTimeout(nextFilm);
  }
};

// JupyterLab says so where it has no widget to show: the film beside takes that place.
const isGone = (element) => {
  const next = element.closest(".jp-OutputArea-child")?.nextElementSibling;
  if (!next?.textContent.includes("model not found")) return false;
  next.style.display = "none";
  return true;
};

function mount(element, markup) {
  element.hidden = false;
  inTurn(element, async () => {
    const film = await unpack(element.querySelector(".k8sedu-data").textContent), remark = element.dataset.live === "true" ? "asleep" : "";
    element.querySelector(":scope > img")?.remove();
    player.render({ model: modelOf({ document: film, step: 0, remark, clock: element.dataset.clock }, markup), el: element });
  });
}

// A film beside a live widget keeps quiet, however late the widget comes.
function watch(element, markup) {
  const patience = document.querySelector(".jp-LabShell, .jp-NotebookPanel") ? 4000 : 300; // a plain page has no kernel to wait for
  const since = Date.now(), isLive = () => window.k8seduLive?.has(element.dataset.beside);
  let isMounted = false;
  element.hidden = true;
  const timer = setInterval(() => {
    if (isLive()) return clearInterval(timer), (element.hidden = true);
    if (!element.isConnected) return clearInterval(timer);
    const hasNoWidget = isGone(element);
    if (!isMounted && (hasNoWidget || Date.now() - since > patience)) isMounted = true, mount(element, markup);
    if (hasNoWidget || Date.now() - since > 60000) clearInterval(timer); // a later widget hides the film itself
  }, 100);
}

// Most outputs of a lesson have no copy of this script, and call this function (see shared_scripts.py).
(window.k8seduMountFilms = () => {
  const script = '.k8sedu-film > script[type="module"]';
  // In a talk, the still would give the end away. Quarto moves it out of the output, to stretch it.
  for (const still of document.querySelectorAll(".reveal .slides img[data-summary]")) {
    if (still.closest("section")?.querySelector(".k8sedu-data")) still.remove();
  }
  for (const element of document.querySelectorAll(".k8sedu-film:not([data-mounted])")) {
    if (!element.querySelector(".k8sedu-data")) continue; // Jupyter has removed the scripts of an unsigned output
    const borrowed = element.querySelector(script) ? "" : (document.querySelector(script)?.outerHTML ?? "");
    const markup = element.outerHTML + borrowed; // what "save" writes: the film as it came, and this very script
    element.dataset.mounted = "yes";
    if (element.dataset.beside) watch(element, markup);
    else mount(element, markup);
  }
})();
