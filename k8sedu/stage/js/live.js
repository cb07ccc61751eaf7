// Laboratories in a page that has its own Python: each is a model as anywidget has it, whose kernel is a worker of this page.
// The film of the beginning is in the page, so there is a picture at once. Python starts with the page, and the first question waits for it.
// A mobile network is not used for it before that question. Where it cannot start, the films stay, and nothing is said.

const TOLD = {
  starting: ["**Python is starting in this page.** Then it does what you asked for.", "**Python 正在本页中启动。** 随后会执行你的操作。"],
  size: ["Touch a part to change this run. The first time, the page loads Python: {} MB.", "点一下图中的部件，就能改变这次运行。第一次会加载 Python：{} MB。"],
  slow: ["Stopped: this took longer than a minute, which is the limit in a page.", "已停止：运行超过一分钟，这是网页中的上限。"],
  stopped: ["Stopped.", "已停止。"],
  lost: ["Stopped: this needs more memory than a page has.", "已停止：所需内存超出网页的上限。"],
};
const isChinese = document.documentElement.lang.startsWith("zh");
const told = (name, language = isChinese ? "zh" : "en") => TOLD[name][language === "zh" ? 1 : 0];

export const places = new Map(); // key → a laboratory or a cell, which hears what Python says

const lessonCode = JSON.parse(document.getElementById("k8sedu-lesson")?.textContent ?? "[]");

// The tasks of a laboratory or a cell, with the reader's points; null if it has none.
const posingOf = (element) => {
  const posing = JSON.parse(element.dataset.tasks ?? "null");
  return posing && { ...posing, lesson: lessonCode, tasks: posing.tasks.map((task) => ({ ...task, is_done: Boolean(recall(["point", task.name])) })) };
};

// Without Python, only the cards in the text can give hints.
const returnCards = (posing) => {
  for (const { key } of posing?.tasks ?? []) {
    window.k8seduCards?.delete(key);
    document.querySelector(`[data-beside="${key}"]`)?.style.removeProperty("display");
  }
};

// These only continue, test or replay the run that is there.
const WATCHING = ["extend", "test", "trial", "trial_seen", "design"];
const isAction = ({ action, control } = {}) => (action ? action !== "why" : Boolean(control) && !WATCHING.includes(control));

// A film or a laboratory. Its state is what a widget has, with the recipe that leads to it.
export const showFilm = (key, element, state) => {
  const ears = {};
  const tell = (name, content) => (ears[name] ?? []).forEach((ear) => ear(content));
  const posing = posingOf(element);
  let isTouched = false; // the picture may stop before the new recipe has arrived
  let visit, earlierVisit; // the shared link whose run this is, and the one before it
  const ownName = posing && ["lab", posing.tasks[0].name];
  const recallOwn = () => {
    const earlier = posing && recall(ownName);
    return posing && earlier?.opening === posing.opening ? earlier.recipe : undefined;
  };
  const openingStep = state.step;
  let ownRecipe = recallOwn() ?? state.recipe;
  const setVisit = (next) => {
    visit?.notice.remove();
    visit = next;
    if (visit && ownRecipe) element.before(visit.buildNotice(() => model.showOwn(openingStep, Boolean(posing))));
  };
  const keep = (recipe) => {
    if (recipe !== state.recipe) dropCopiedLink(key);
    if (visit) {
      visit.hasActed ||= Boolean(waiting[0]?.isCell) && recipe !== state.recipe;
      return visit.keep({ recipe, step: state.step });
    }
    ownRecipe = recipe;
    if (posing) remember(ownName, { opening: posing.opening, recipe });
  };
  const sleep = () => {
    if (state.live) model.hear("state", { live: false, remark: "asleep", card: {}, document: state.document });
    returnCards(posing);
  };
  const post = (message) => {
    isTouched ||= Boolean(message);
    const done = () => message?.request?.card && element.lastElementChild.k8sedu.settle(); // no new film replaces the caption of `wait`
    const end = (why) => {
      if (why === "asleep") sleep();
      model.hear("message", { sender: message?.sender, number: message?.number, error: why === "asleep" ? "" : told(why) });
    };
    const ask = () => {
      if (visit && isAction(message?.request)) visit.hasActed = true;
      return [key, state.recipe, state.step, message, posingOf(element) ?? state.setup];
    };
    askPython({ isIdle: !message, ask, done, end });
  };
  const requests = new Requests({ post, diagnose: () => (running && waiting[0].isCell ? "page_busy" : "") });
  const model = {
    get: (name) => state[name],
    set: (name, value) => (state[name] = value),
    on: (name, ear) => (ears[name] = [...(ears[name] ?? []), ear]),
    off: (name, ear) => (ears[name] = (ears[name] ?? []).filter((one) => one !== ear)),
    save_changes: () => posing && (isTouched || state.recipe !== posing.opening) && post(null), // the step goes along with each question, and a task judges it
    send: async (question, kind) => {
      if (question.save) return { html: await pageWith(element, state), name: "k8sedu.html" };
      if (question.control !== "extend") model.wait();
      return requests.send(question, kind);
    },
    post,
    requests,
    hear: (kind, content) => {
      if (kind === "message") return content.sender ? requests.hear(content) : tell("msg:custom", content);
      if (kind === "recipe") keep(content);
      if (kind === "recipe") return void (state.recipe = content);
      if (kind === "refused") model.refuse(), tellUnreadable();
      content ??= { document: state.document }; // with its own caption
      Object.assign(state, content);
      const solved = posing?.tasks.filter((_, number) => content.card?.finished?.[number]) ?? [];
      for (const { name } of solved) if (visit?.credits(name) ?? true) remember(["point", name], true);
      for (const name of Object.keys(content)) tell(`change:${name}`);
    },
    element,
    name: posing?.tasks[0].name ?? key,
    enter: (next, isOnlyRun) => {
      if (isOnlyRun) ownRecipe = ""; // a cell has opened this lab for the link
      earlierVisit = visit;
      setVisit(next);
    },
    refuse: () => {
      if (visit?.work) visit.leave(); // or every load would try it again
      setVisit(earlierVisit);
    },
    isOwn: (recipe) => recipe === ownRecipe,
    showOwn: (step, isResumed) => {
      model.wait();
      const ask = () => {
        visit?.leave();
        model.enter(undefined);
        state.recipe = ownRecipe;
        return [key, ownRecipe, step, isResumed ? { resume: true } : { show: true }, posingOf(element) ?? state.setup];
      };
      askPython({ ask, end: () => {} });
    },
    wait: () => document.documentElement.dataset.python || explain(element.lastElementChild),
    forget: () => state.recipe || sleep(), // nothing leads back to it
  };
  model.place = () => [key, state.recipe, state.step, posingOf(element)];
  if (state.live) model.link = () => linkTo({ laboratory: key, recipe: state.masked?.[state.recipe] ?? state.recipe, step: state.step });
  places.set(key, model);
  renderLinked(model, element);
  return model;
};

// Until the answer comes, the caption says what the reader waits for.
const explain = ({ k8sedu }) => requestAnimationFrame(() => k8sedu.caption.replaceChildren(...sentence(told("starting", k8sedu.language))));

const showLaboratory = async (element, place) => {
  const { recipe, clock, step } = element.dataset;
  const film = await unpack(element.querySelector(".k8sedu-data").textContent);
  const posing = posingOf(element);
  const model = showFilm(String(place), element, { document: film, step: Number(step ?? 0), live: true, opens_paused: isMetered() || location.hash.startsWith("#k8sedu="), recipe, clock, card: posing?.card });
  const earlier = posing && recall(["lab", posing.tasks[0].name]);
  const hasEarlier = earlier?.opening === recipe && earlier.recipe !== recipe;
  if (hasEarlier) {
    model.set("step", element.lastElementChild.k8sedu.clock.index);
    model.set("recipe", earlier.recipe);
    model.wait();
    model.post({ resume: true });
  }
  const visit = Visit.resume(model.name);
  if (visit) showVisit(String(place), model, visit, visit.work);
  if (hasEarlier || visit) return;
  if (!isMetered()) return void (window.requestIdleCallback ?? setTimeout)(() => model.post(null));
  const size = h("p", { class: "remark k8sedu-size" });
  element.after(size);
  megabytes().then((number) => (size.textContent = told("size").replace("{}", number)));
};
const laboratories = [...document.querySelectorAll('.k8sedu-film[data-mounted="live"]')];
if (laboratories.length && !isMetered()) startEarly();
const films = laboratories.map((element, place) => new Promise((done) => inTurn(element, () => showLaboratory(element, place).then(done))));
document.querySelectorAll(".k8sedu-cell").forEach(showCell);
Promise.all(films).then(openLink);
