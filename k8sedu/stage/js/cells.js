// Cells into which a reader writes Python. What comes of it stands below: text, a table, a film that can be touched, or one sentence.

const CELL_TEXTS = {
  code: ["Python, in this page", "Python，在本页中运行"],
  run: ["Run", "运行"],
  stop: ["Stop", "停止"],
  link: ["copy link", "复制链接"],
  restore: ["Restore the original", "恢复原文"],
  copied: ["copied", "已复制"],
  keys: ["Shift+Enter runs the cell", "Shift+Enter 运行单元格"],
  size: ["The first run loads Python: {} MB", "第一次运行会先加载 Python：{} MB"],
  starting: ["Python is starting…", "Python 正在启动…"],
  running: ["running…", "正在运行…"],
  sent: ["This code came with the address. Read it, then run it.", "这段代码来自网址。请先阅读，再运行。"],
  asleep: ["Python cannot start in this page.", "Python 无法在本页启动。"],
};
const cellWord = (name) => CELL_TEXTS[name]?.[isChinese ? 1 : 0] ?? told(name);

const showCell = (element, place) => {
  const key = `cell-${place}`;
  const area = h("textarea", { spellcheck: "false", autocapitalize: "off", autocomplete: "off", "aria-label": cellWord("code") });
  const status = h("span", { role: "status" }, cellWord("keys"));
  const answer = h("div", { class: "answer" });
  const running = () => cell.question && cell.wait();
  const settle = (text = "") => {
    cell.question = undefined;
    [stop.hidden, start.hidden] = [true, false];
    status.textContent = text;
  };
  const posing = posingOf(element);
  const name = posing ? `code ${posing.tasks[0].name}` : key;
  let visit, linkedCode, ownCode; // a shared link, its code, and the reader's code that it has replaced
  let runningVisit; // the one in which the running code was sent
  const keep = (hasEnded) => {
    if (runningVisit) return runningVisit.keep({ code: cell.sent, linkedCode });
    if (posing) remember(["code", posing.tasks[0].name], { code: cell.sent, hasEnded });
  };
  const enter = (next, code, sharedCode) => {
    if (!visit) ownCode = area.value;
    visit?.notice.remove();
    visit = next;
    linkedCode = sharedCode;
    element.prepend(visit.buildNotice(() => {
      visit = undefined;
      cell.fill(ownCode, cellWord("keys"));
      clear();
    }));
    cell.fill(code, cellWord("sent"));
  };
  const clear = () => {
    answer.replaceChildren();
    for (const task of posing?.tasks ?? []) SHOWN.verdict({ key: task.key, state: { verdict: null } });
  };
  const credit = ({ key: card, state }) => {
    const task = posing.tasks.find((each) => each.key === card);
    return { key: card, state: { ...state, done: state.done && (runningVisit?.credits(task.name) ?? true) } };
  };
  const message = () => {
    running();
    const above = element.previousElementSibling?.querySelector('[data-mounted="live"] > div')?.k8sedu.model;
    return [key, "", 0, { code: cell.sent, spoken: isChinese ? "zh" : "en", lesson: lessonCode, beside: above?.place() ?? null }, posingOf(element)];
  };
  const run = () => {
    if (cell.question) return;
    clear();
    [stop.hidden, start.hidden] = [false, true];
    cell.sent = area.value;
    runningVisit = visit;
    if (visit) visit.hasActed = cell.sent !== linkedCode;
    dropCopiedLink(key);
    keep(false);
    for (const id of posing?.outputs ?? []) document.getElementById(id).hidden = true; // they belong to the original code
    cell.question = { isCell: true, ask: message, done: () => (settle(), keep(true)), end: (why) => settle(cellWord(why)) };
    running();
    askPython(cell.question);
  };
  const copy = async () => {
    const address = await linkTo({ cell: key, code: area.value });
    await navigator.clipboard?.writeText(address).catch(() => {}); // it stands above the page, too
    status.textContent = cellWord("copied");
  };
  const start = button(cellWord("run"), run, { strong: true }), stop = button(cellWord("stop"), () => giveUp(cell.question));
  const cell = {
    element,
    settle,
    wait: () => (status.textContent = cellWord(document.documentElement.dataset.python ? "running" : "starting")),
    hear: (kind, content) => answer.append(...SHOWN[kind](kind === "verdict" ? credit(content) : content, answer)),
    visit: (link, code) => {
      element.scrollIntoView({ block: "center" });
      if (!visit && code === area.value) return dropLink(); // the reader has copied this link here
      const next = new Visit(name, link);
      enter(next, next.work?.code ?? code, code);
    },
    fill: (code, remark = "") => {
      area.value = code;
      area.rows = Math.min(20, Math.max(3, code.split("\n").length + 1));
      status.textContent = remark || status.textContent;
    },
  };
  stop.hidden = true;
  area.addEventListener("keydown", (event) => pressInCell(event, area, run));
  area.addEventListener("input", () => cell.fill(area.value));
  cell.fill(element.dataset.code);
  if (isMetered()) megabytes().then((number) => cell.question || (status.textContent = cellWord("size").replace("{}", number)));
  element.append(area, h("div", { class: "row" }, start, stop, button(cellWord("link"), copy), status), answer);
  places.set(key, cell);
  if (posing) status.before(button(cellWord("restore"), () => (cell.fill(element.dataset.code), run())));
  const earlier = posing && recall(["code", posing.tasks[0].name]);
  const hasEarlier = typeof earlier?.code === "string" && earlier.code !== element.dataset.code;
  if (hasEarlier) cell.fill(earlier.code);
  const resumed = Visit.resume(name);
  if (resumed) enter(resumed, resumed.work.code, resumed.work.linkedCode);
  else if (hasEarlier && earlier.hasEnded) run(); // an endless loop would block the page on every visit
};

// A laboratory that a cell had opened, `cell-1/2`: it comes back below that cell.
const runInCell = (key) => {
  const cell = places.get(key.split("/")[0]);
  const hear = (kind, content) => {
    if (content && !content.document) return; // the step alone
    cell.settle();
    if (!content) return tellUnreadable();
    cell.hear("film", { key, live: true, ...content });
    places.get(key).enter(visit, true);
  };
  let visit;
  places.set(key, { ...cell, hear, enter: (next) => (visit = next) });
  return places.get(key);
};

// Shift+Enter runs; Enter goes on where the line above begins, and deeper after a colon. Tab leaves the cell, as everywhere in a page.
const pressInCell = (event, area, run) => {
  if (event.key !== "Enter" || event.isComposing) return;
  event.preventDefault();
  if (event.shiftKey || event.ctrlKey || event.metaKey) return run();
  const line = area.value.slice(0, area.selectionStart).split("\n").pop();
  const space = line.match(/^ */)[0] + (line.trimEnd().endsWith(":") ? "    " : "");
  area.setRangeText(`\n${space}`, area.selectionStart, area.selectionEnd, "end");
  area.dispatchEvent(new Event("input"));
};

// What Python gives → elements. A table is copied cell by cell, so that no answer can bring a script along.
const SHOWN = {
  text: (text, answer) => {
    const last = answer.lastElementChild;
    return last?.matches("pre.text") ? (last.append(text), []) : [h("pre", { class: "text" }, text)];
  },
  error: (text) => [h("p", { class: "error", role: "alert" }, text)],
  remark: (text) => [h("p", { class: "remark" }, text)],
  verdict: (detail) => (document.dispatchEvent(new CustomEvent("k8sedu-verdict", { detail })), []),
  table: (html) => {
    const parsed = new DOMParser().parseFromString(html, "text/html");
    const titles = [...parsed.querySelectorAll("div > p:first-child > b")].map((title) => h("p", {}, h("b", {}, title.textContent)));
    const cells = (row) => [...row.cells].map((cell) => h(cell.localName, {}, cell.textContent));
    return [...titles, ...[...parsed.querySelectorAll("table")].map(({ rows }) => h("div", { class: "table" }, h("table", {}, h("tbody", {}, ...[...rows].map((row) => h("tr", {}, ...cells(row)))))))];
  },
  film: ({ key, ...state }, answer) => {
    const film = h("div", { class: "k8sedu-film" });
    answer.append(h("div", { class: "film" }, film));
    showFilm(key, film, { ...state, remark: "", clock: "" });
    return [];
  },
  file: ([name, data]) => [h("p", {}, h("a", { href: `data:application/octet-stream;base64,${data}`, download: name }, name))],
};
