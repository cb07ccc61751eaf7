// A film as it arrives (differences between scenes, see encoding.py) and as the player wants it: one Map of shapes per frame.
// What did not change between two frames is the same object in both Maps, so "did it change?" is one comparison of references.

const decodedSteps = new WeakMap(); // a patched film has the very same steps before its fork
const BEFORE_FIRST = { shapes: new Map(), caption: "", subtitle: "", focus: "", details: [], panels: [], title: "", axis: [], stages: [], stage: 0, handles: [], viewport: [], description: [] };

export function decodeFilm(data) {
  const frames = [];
  for (const step of data.frames) {
    if (decodedSteps.has(step)) {
      frames.push(decodedSteps.get(step));
      continue;
    }
    let { shapes, caption, subtitle, focus, details, panels, title, axis, stages, stage, handles, viewport, description } = (!step.r && frames.at(-1)) || BEFORE_FIRST;
    shapes = new Map(shapes);
    for (const row of step.x ?? []) shapes.delete(data.ids[row]);
    for (const [row, change] of Object.entries(step.s ?? {})) {
      const shape = merge(shapes.get(data.ids[row]), change, data.defaults);
      if (change.kind) Object.assign(shape, { order: shape.layer * 1e6 + Number(row), parent: data.ids[change.parent] });
      shapes.set(data.ids[row], shape);
    }
    caption = step.c ?? caption;
    subtitle = step.u ?? subtitle;
    focus = step.f ?? focus;
    details = step.d ?? details;
    panels = step.p?.map((row) => data.panels[row]) ?? panels;
    title = step.h ?? title;
    axis = step.w ?? axis;
    stages = step.n ?? stages;
    stage = step.i ?? stage;
    handles = step.g ?? handles;
    viewport = step.v ?? viewport;
    description = step.e?.map((row, place) => (Array.isArray(row) ? row : description[place + row])) ?? description; // see state_rows.py
    frames.push({ time: step.t, kind: step.k, actor: step.a, caption, subtitle, focus, details, panels, shapes, title, axis, stages, stage, handles, viewport, description });
    decodedSteps.set(step, frames.at(-1));
  }
  return { ...data, frames, times: frames.map((frame) => frame.time) };
}

// A new shape starts from the defaults of its kind; a changed one from what it was. Rows of details may change one by one.
function merge(old, change, defaults) {
  const base = change.kind ? { ...defaults[change.kind] } : old;
  const next = { ...base, ...change };
  if (change.details && !Array.isArray(change.details)) {
    next.details = base.details.map((row, i) => (i in change.details ? [row[0], change.details[i]] : row));
  }
  return next;
}

// A ramp is [start_us, end_us, start, end]; any other number stands still.
export function numberAt(value, time) {
  if (!Array.isArray(value)) return value;
  const [from, to, start, end] = value;
  if (time >= to) return end;
  if (time <= from) return start;
  return start + ((end - start) * (time - from)) / (to - from);
}

// A text is a string (the same in both languages), a number (row of the table of words), or a countdown [due_us, row, unit_us].
export function textAt(text, words, language, time) {
  if (Array.isArray(text)) {
    const left = Math.max(0, Math.ceil((text[0] - time) / (text[2] ?? 1000)));
    return textAt(text[1], words, language, time).replaceAll("{}", left);
  }
  return typeof text === "number" ? words[text][language === "zh" ? 1 : 0] : text ?? "";
}

// The last frame not after a time; frames may share a time.
export function indexAt(times, time) {
  let low = 0, high = times.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (times[middle] <= time) low = middle + 1;
    else high = middle;
  }
  return Math.max(0, low - 1);
}

// A caption as pairs [text, the tags around it]. The markers are those of emphasis.py.
export function splitSpans(caption) {
  const tags = new Map([["**", "b"], ["\u2062", "i"], ["\u2063", "code"]]), open = new Set();
  return caption.split(/(\*\*|[\u2062\u2063])/).flatMap((piece) => {
    const tag = tags.get(piece);
    if (tag && !open.delete(tag)) open.add(tag);
    return tag || !piece ? [] : [[piece.replaceAll("\u2060", ""), [...open]]];
  });
}
