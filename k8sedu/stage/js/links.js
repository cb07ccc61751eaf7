// An address that holds what was done: `#k8sedu=` and packed JSON, a laboratory with its recipe or a cell with its code. It is data: a recipe
// names a laboratory of a table, and code waits in its cell until the reader runs it.

const SIGN = "#k8sedu=";
const LONGEST = 100000;
const UNREADABLE = ["The address holds a run that this page cannot open, so the page is as usual.", "网址中的运行无法在本页打开，因此显示原来的页面。"];

let copiedKey, copiedLink; // the reader's own link in the address bar, and its lab or cell
const linkTo = async (held) => {
  const text = (await pack(JSON.stringify(held))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
  const address = location.href.split("#")[0] + SIGN + text;
  copiedKey = held.laboratory ?? held.cell;
  copiedLink = SIGN + text;
  try {
    history.replaceState(null, "", address);
  } catch {} // a page inside another one may not change its address
  return address;
};

// After the reader's next action, a reload must not go back to the link that they have copied.
const dropCopiedLink = (key) => key === copiedKey && location.hash === copiedLink && dropLink();

const openLink = async () => {
  const { hash } = location;
  document.querySelector(".k8sedu-told")?.remove();
  if (!hash.startsWith(SIGN)) return;
  try {
    if (hash.length > LONGEST) throw new RangeError(hash.length);
    const held = await unpack(hash.slice(SIGN.length).replaceAll("-", "+").replaceAll("_", "/"));
    if ("code" in held) places.get(held.cell).visit(hash, String(held.code));
    else openRun(held, hash);
  } catch {
    tellUnreadable();
  }
};

// The reader sees at once where the run will be, although Python still has to start.
const openRun = ({ laboratory, recipe, step }, link) => {
  const model = places.get(laboratory) ?? runInCell(laboratory);
  const known = model.get?.("recipe");
  if ((known && JSON.parse(recipe)[0] !== JSON.parse(known)[0]) || !Number.isInteger(step)) throw new TypeError(recipe);
  model.element.scrollIntoView({ block: "center" });
  if (model.isOwn?.(recipe)) return dropLink(), model.showOwn(step); // the reader has copied this link here
  const visit = new Visit(model.name ?? laboratory, link);
  showVisit(laboratory, model, visit, visit.work ?? { recipe, step });
};

const showVisit = (key, model, visit, { recipe, step }) => {
  model.wait();
  // Until this question has its turn, Python's answers are about the run that is on the screen.
  const ask = () => (model.enter(visit), visit.notice.scrollIntoView({ block: "nearest" }), [key, recipe, step, { show: true }, model.place?.()[3]]);
  askPython({ ask, end: () => (model.refuse?.(), tellUnreadable()) });
};

const tellUnreadable = () => document.body.prepend(h("p", { class: "k8sedu-told", role: "alert" }, UNREADABLE[isChinese ? 1 : 0]));

addEventListener("hashchange", openLink);
