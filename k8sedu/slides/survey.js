// Read a deck in print layout, and return what each slide shows: text, tables, pictures, panels and films, with their places in px, times `zoom`.
// Whatever cannot be text is returned as a picture, so nothing is lost. The build evaluates this function; it is not part of the deck.

(zoom) => {
  const DRAWN = "img, svg, canvas, video, audio, iframe, object, embed, math, mjx-container, .katex, [data-tex], input, select, textarea, button, details, .html, .formula, .k8sedu-plotly";
  const PLAYED = "video, audio, iframe, object, embed";
  const PLAIN_FORMULA = /^[A-Za-z0-9+\-=<>(),./ ]+$/; // such as n or 2f + 1, which needs no typesetting
  const NUMBERS = { decimal: "arabicPeriod", "upper-alpha": "alphaUcPeriod", "lower-alpha": "alphaLcPeriod", "upper-roman": "romanUcPeriod", "lower-roman": "romanLcPeriod" };
  const ALIGNED = { center: "ctr", "-webkit-center": "ctr", right: "r", end: "r", "-webkit-right": "r" };
  const BITMAP = /^data:image\/\w+;base64,((?:iVBOR|\/9j\/|R0lG)[\w+/=]*)$/; // PNG, JPEG and GIF, by their first bytes
  const SIDES = ["Top", "Right", "Bottom", "Left"];
  const pixel = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true });
  const colors = new Map();
  let sheet, origin, paper, items, flow;
  let shrunk = zoom; // the scale of the element that is being read

  // ---- places and colors

  const css = (element, part) => getComputedStyle(element, part);
  const px = (length) => shrunk * parseFloat(length) || 0;
  const isShown = (element) => css(element).display !== "none" && css(element).visibility !== "hidden" && !element.matches("script, style, noscript");
  const isInline = (node) => !(node instanceof Element) || css(node).display.startsWith("inline") || css(node).display === "math";

  function boxOf(thing) {
    const { left, top, width, height } = thing.getBoundingClientRect();
    return [left - origin.left, top - origin.top, width, height].map((length) => length * zoom);
  }

  // A canvas reads every notation of a color, and blends a translucent one with the paper.
  function hex(color) {
    if (color === "rgba(0, 0, 0, 0)") return null;
    if (!colors.has(color)) {
      for (pixel.fillStyle of [paper, color]) pixel.fillRect(0, 0, 1, 1);
      const parts = [...pixel.getImageData(0, 0, 1, 1).data].slice(0, 3);
      colors.set(color, `#${parts.map((part) => part.toString(16).padStart(2, "0")).join("")}`.toUpperCase());
    }
    return colors.get(color);
  }

  const fragmentOf = (element) => {
    const fragment = element.closest(".fragment");
    return fragment ? Number(fragment.dataset.fragmentIndex ?? [...sheet.querySelectorAll(".fragment")].indexOf(fragment)) : -1;
  };

  function add(element, item) {
    flow = undefined;
    items.push({ fragment: fragmentOf(element), is_content: Boolean(element.closest(".body")), ...item });
    return items.at(-1);
  }

  // ---- text

  const texOf = (element) => element.dataset?.tex ?? element.querySelector("annotation")?.textContent;
  const isDrawn = (element) => element.matches(DRAWN) || css(element).backgroundImage !== "none";

  const isOnPanel = (element) => element !== sheet && (Boolean(hex(css(element).backgroundColor)) || isOnPanel(element.parentElement));

  // Ordinary text on the slide's background has no color, and takes that of the talk into which it is pasted.
  function runOf(text, element, block) {
    const style = css(element), around = [];
    const isOrdinary = style.color === css(sheet).color && !isOnPanel(block) && !element.closest("mark");
    for (let inner = element; inner !== block; inner = inner.parentElement) around.push(css(inner));
    const link = element.closest("a")?.href ?? "";
    return {
      text,
      size: px(style.fontSize) / (element.closest("sub, sup") ? 0.75 : 1), // PowerPoint shrinks these by itself
      color: isOrdinary ? null : hex(style.color),
      is_bold: Number(style.fontWeight) > 550,
      is_italic: style.fontStyle !== "normal" || style.textEmphasisStyle !== "none",
      is_code: style.fontFamily.includes("monospace"),
      is_underlined: around.some((each) => each.textDecorationLine.includes("underline")),
      is_struck: around.some((each) => each.textDecorationLine.includes("line-through")),
      highlight: element.closest("mark") && hex(css(element.closest("mark")).backgroundColor),
      shift: Number(Boolean(element.closest("sup"))) - Number(Boolean(element.closest("sub"))),
      link: /^(https?|mailto):/.test(link) ? link : "",
    };
  }

  // The runs of some inline nodes. What is drawn gives a run with `isDrawn`, whose text describes it.
  function* runsOf(nodes, block) {
    for (const node of nodes) {
      if (node instanceof Text) {
        const isKept = css(node.parentElement).whiteSpace.startsWith("pre");
        yield runOf(isKept ? node.data : node.data.replace(/[ \t\n]+/g, " "), node.parentElement, block);
      } else if (!(node instanceof Element) || !isShown(node)) continue;
      else if (node.matches("br")) yield runOf("\n", node, block);
      else if (node.matches("[type=checkbox]")) yield runOf(node.checked ? "☑ " : "☐ ", node.parentElement, block);
      else if (isInline(node) && PLAIN_FORMULA.test(texOf(node) ?? "") && node.matches(DRAWN)) {
        const parts = texOf(node).replaceAll("-", "−").split(/([A-Za-z]+)/);
        yield* parts.map((part, place) => ({ ...runOf(part, node.parentElement, block), is_italic: place % 2 === 1 }));
      } else if (isDrawn(node)) yield { ...runOf(described(node), node.parentElement, block), isDrawn: true };
      else if (!node.textContent && px(css(node).borderBottomWidth)) yield runOf(" ____", node, block); // a blank to fill in
      else yield* runsOf(node.childNodes, block);
    }
  }

  function trimmed(runs) {
    let isAfterSpace = true;
    for (const run of runs) {
      if (isAfterSpace) run.text = run.text.replace(/^ /, "");
      if (run.text) isAfterSpace = /[ \n]$/.test(run.text);
    }
    const kept = runs.filter((run) => run.text || run.isDrawn);
    if (kept.length) kept.at(-1).text = kept.at(-1).text.trimEnd();
    return kept.filter((run) => run.text || run.isDrawn);
  }

  function paragraphOf(block, runs) {
    const { textAlign, lineHeight, fontSize } = css(block);
    return { runs, align: ALIGNED[textAlign] ?? "l", leading: px(lineHeight) / px(fontSize) || 1.2 };
  }

  // Paragraphs below each other share a text box, so that they move down when the lecturer adds a line.
  function addParagraph(block, nodes) {
    const runs = trimmed([...runsOf(nodes, block)]);
    if (!runs.length) return;
    const range = new Range(), style = css(block), item = block.closest("li");
    range.setStartBefore(nodes[0]);
    range.setEndAfter(nodes.at(-1));
    const [x, outer, width, whole] = boxOf(block), [, top, , high] = boxOf(range);
    const isAlone = [...block.children].every(isInline); // else the block also has a list or other paragraphs
    const y = isAlone ? outer + px(style.paddingTop) : top, height = isAlone ? whole - px(style.paddingTop) - px(style.paddingBottom) : high;
    const left = x + px(style.paddingLeft) + px(style.borderLeftWidth), right = x + width - px(style.paddingRight);
    const isFirst = item && !item.dataset.isMarked && css(item).listStyleType !== "none";
    const hanging = isFirst ? px(css(item.parentElement).paddingLeft) : 0;
    if (item) item.dataset.isMarked = "yes";
    if (runs.some((run) => run.isDrawn)) {
      const from = Math.min(y, top);
      const box = [left - hanging, from, right - left + hanging, Math.max(y + height, top + high) - from];
      return addPicture(block, box, runs.map((run) => run.text).join(""));
    }
    const gap = flow ? y - flow.bottom : 0, home = block.closest(".column, .body");
    const isInRow = isFirst && css(item.parentElement).display === "flex";
    const fragment = fragmentOf(block), is_prose = Boolean(home) && !isOnPanel(block);
    if (!home || flow?.home !== home || flow.fragment > fragment || flow.item.is_prose !== is_prose || gap < -2 || isInRow) {
      const text = add(block, { kind: "text", paragraphs: [], is_prose, is_footer: block.matches(".footer") });
      flow = { item: text, home, top: y, bottom: y, left: Infinity, right, starts: new Map() };
    }
    const marker = isFirst ? markerOf(item) : {}, depth = listsAround(block);
    // A further paragraph of an item is one level deeper; on the same level, it would restart the numbers.
    const level = depth - Number(Boolean(isFirst));
    flow.item.paragraphs.push({ ...paragraphOf(block, runs), ...marker, fragment, left, hanging, level, above: Math.max(0, y - flow.bottom) });
    Object.assign(flow, { fragment, bottom: y + height, left: Math.min(flow.left, left - hanging), right: Math.max(flow.right, right) });
    flow.item.box = [flow.left, flow.top, flow.right - flow.left, flow.bottom - flow.top];
  }

  const listsAround = (element) => (element.closest("li") ? 1 + listsAround(element.closest("li").parentElement) : 0);

  function markerOf(item) {
    const list = item.parentElement, numbers = NUMBERS[css(item).listStyleType];
    if (!flow.starts.has(list)) flow.starts.set(list, (list.start ?? 1) + [...list.children].indexOf(item));
    return { marker: numbers ?? "•", start: flow.starts.get(list), marker_color: hex(css(item, "::marker").color) };
  }

  function addCode(pre) {
    const lines = [[]], style = css(pre);
    for (const run of runsOf(pre.childNodes, pre)) {
      run.text.split("\n").forEach((text, place) => {
        if (place) lines.push([]);
        lines.at(-1).push({ ...run, text });
      });
    }
    while (lines.length > 1 && lines.at(-1).every((run) => !run.text)) lines.pop();
    const look = { fill: hex(style.backgroundColor), radius: px(style.borderTopLeftRadius), padding: [px(style.paddingLeft), px(style.paddingTop)] };
    const stroke = style.boxShadow === "none" ? null : hex(style.boxShadow.match(/^\w+\(.*?\)/)[0]);
    add(pre, { kind: "text", box: boxOf(pre), paragraphs: lines.map((runs) => paragraphOf(pre, runs)), stroke, ...look });
  }

  // A heading that asks also gets its question alone.
  function addHeading(heading) {
    const runs = trimmed([...runsOf(heading.childNodes, heading)]), found = heading.querySelector(".found");
    const asked = found && trimmed([...runsOf([heading.firstElementChild], heading)]);
    const picture = runs.some((run) => run.isDrawn) ? { box: boxOf(heading), alt: runs.map((run) => run.text).join("") } : null;
    add(heading, { kind: "heading", box: boxOf(heading), paragraphs: [paragraphOf(heading, runs)], question: asked && paragraphOf(heading, asked), picture });
  }

  // ---- tables

  function addTable(table) {
    const rows = [...table.rows].filter(isShown), cells = rows.map((row) => [...row.cells].filter(isShown).map(cellOf));
    const isText = cells.flat().every(({ paragraph }) => paragraph.runs.every((run) => !run.isDrawn));
    const isDecorated = [...table.querySelectorAll("td, th")].some((cell) => isDrawn(cell) || cell.querySelector("table, ul, ol, p + p"));
    if (!isText || isDecorated || !cells.flat().length) return addPicture(table, boxOf(table), described(table));
    if (table.caption) visit(table.caption);
    add(table, { kind: "table", cells: cells.flat(), has_header: Boolean(table.tHead) });
  }

  function cellOf(cell) {
    const style = css(cell), rule = px(style.borderBottomWidth);
    return {
      box: boxOf(cell),
      paragraph: paragraphOf(cell, trimmed([...runsOf(cell.childNodes, cell)])),
      size: px(style.fontSize),
      fill: hex(style.backgroundColor) ?? hex(css(cell.parentElement).backgroundColor),
      rule: rule ? hex(style.borderBottomColor) : null,
      padding: [px(style.paddingLeft), px(style.paddingTop)],
    };
  }

  // ---- pictures, panels and films

  function described(element) {
    const own = (each) => each.dataset?.alt || each.getAttribute("alt") || each.getAttribute("aria-label") || each.dataset?.tex;
    const inner = element.matches("table, .html") ? undefined : [...element.querySelectorAll("[alt], [aria-label], [data-alt], [data-tex]")].map(own).find(Boolean);
    return (own(element) || inner || texOf(element) || (element.innerText ?? element.textContent)).replace(/\s+/g, " ").trim();
  }

  function addPicture(element, box, alt) {
    const [x, y, width, height] = box;
    if (Math.min(x + width, origin.width * zoom) - Math.max(x, 0) < 1 || Math.min(y + height, origin.height * zoom) - Math.max(y, 0) < 1) return; // the deck does not show it either
    const played = element.matches(PLAYED) ? element : element.querySelector(PLAYED);
    add(element, { kind: "picture", box, alt, played: played?.localName ?? "" });
  }

  // A bitmap keeps its own pixels and, as a GIF, its motion.
  function addImage(image) {
    const style = css(image), edge = px(style.paddingLeft), [x, y, width, height] = boxOf(image);
    const room = [width - 2 * edge, height - 2 * edge], natural = [image.naturalWidth, image.naturalHeight];
    const scale = Math.min(room[0] / natural[0], room[1] / natural[1]);
    const [wide, high] = style.objectFit === "contain" && natural[0] ? natural.map((side) => side * scale) : room;
    const box = [x + (width - wide) / 2, y + (height - high) / 2, wide, high];
    const bitmap = image.src.match(BITMAP), mayBeTurned = bitmap && atob(bitmap[1].slice(0, 80)).includes("Exif");
    if (!bitmap || mayBeTurned || !natural[0]) return addPicture(image, box, described(image));
    const backing = hex(style.backgroundColor);
    if (backing) add(image, { kind: "text", box: [box[0] - edge, box[1] - edge, wide + 2 * edge, high + 2 * edge], paragraphs: [], fill: backing, radius: edge });
    add(image, { kind: "picture", box, alt: described(image), data: bitmap[1], played: "" });
  }

  // The background and the borders of a block, such as the bar beside a quotation.
  function addPanels(element) {
    const style = css(element), [x, y, width, height] = boxOf(element), fill = hex(style.backgroundColor);
    if (fill && element !== sheet) add(element, { kind: "text", box: [x, y, width, height], paragraphs: [], fill, radius: px(style.borderTopLeftRadius) });
    for (const side of SIDES) {
      const thick = px(style[`border${side}Width`]);
      const box = { Top: [x, y, width, thick], Right: [x + width - thick, y, thick, height], Bottom: [x, y + height - thick, width, thick], Left: [x, y, thick, height] }[side];
      if (thick) add(element, { kind: "text", box, paragraphs: [], fill: hex(style[`border${side}Color`]) });
    }
  }

  function addFilm(film) {
    const player = k8seduDeck.playerOf(film), { caption, clock } = player, style = css(caption);
    add(film, {
      kind: "film",
      box: boxOf(film.closest(".film")),
      caption_size: px(style.fontSize) * Number(film.parentElement.dataset.scale),
      film: JSON.stringify({ ...player.model.get("document"), lecture: player.slides, phone: undefined }),
      is_short: player.isShort,
      still: "still" in film.closest(".film").dataset ? clock.index : null,
    });
  }

  // ---- the walk

  function visit(element) {
    const outer = shrunk;
    shrunk *= Number(element.dataset?.shrunk ?? 1);
    addElement(element);
    shrunk = outer;
  }

  function addElement(element) {
    if (!isShown(element)) return;
    if (element.matches(".k8sedu-film")) return addFilm(element);
    if (element.matches(".sheet > .heading")) return addHeading(element);
    if (element.matches("img")) return addImage(element);
    if (element !== sheet && isDrawn(element) && !element.querySelector(".k8sedu-film")) return addPicture(element, boxOf(element), described(element));
    if (element.matches("table")) return addTable(element);
    if (element.matches("pre")) return addCode(element);
    addPanels(element);
    const hasOnlyImages = !element.textContent.trim();
    let line = [];
    for (const node of [...element.childNodes, undefined]) {
      if (node && isInline(node) && !(hasOnlyImages && node instanceof Element)) line.push(node);
      else if (!node || isShown(node)) {
        if (line.length) addParagraph(element, line);
        line = [];
        if (node) visit(node);
      }
    }
  }

  return [...document.querySelectorAll(".slides section > .sheet")].map((each) => {
    [sheet, origin, paper, items, flow] = [each, each.getBoundingClientRect(), css(each).backgroundColor, [], undefined];
    visit(sheet);
    return { layout: ["title", "part"].find((name) => sheet.classList.contains(name)) ?? "plain", items };
  });
}
