// The player for a film that grows while it is watched: the page asks where the film comes from whether there is more.

const ASK_MS = 700;
const place = document.querySelector(".k8sedu-follow");
const heard = {};
const state = { step: 0, remark: "", clock: "" };
const model = {
  get: (name) => state[name],
  set: (name, value) => (state[name] = value),
  on: (kind, listener) => ((heard[kind] ??= []).push(listener)),
  off: () => {},
  save_changes: () => {},
  send: () => ({}),
};

let version = "";
async function ask() {
  try {
    const answer = await fetch(`${place.dataset.source}&version=${version}`);
    if (answer.status === 200) {
      version = answer.headers.get("ETag");
      const film = await answer.json();
      const isFirst = !state.document;
      state.document = film;
      if (isFirst) player.render({ model, el: place });
      else for (const listener of heard["change:document"]) listener(); // it goes on from where the viewer is
    }
    place.removeAttribute("aria-busy");
  } catch {
    place.setAttribute("aria-busy", "true"); // the server is away; it may come back
  }
  setTimeout(ask, ASK_MS);
}
ask();
