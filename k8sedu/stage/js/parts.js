// The furniture around the picture: buttons and boxes that open. Each part is told what to show and tells what was asked for.

import { splitSpans } from "./film.js";
import { paint, svg } from "./paint.js";

export const h = (tag, attributes = {}, ...children) => {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (value === true) element.setAttribute(name, "");
    else if (value !== false && value != null) element.setAttribute(name, value);
  }
  element.append(...children);
  return element;
};

// Drawings on the buttons, in a box of 16 × 16. Shapes, because a font may lack the glyph.
const SIGNS = {
  back: "M3 3H5V13H3ZM13 3V13L6 8Z",
  play: "M4.5 2V14L14 8Z",
  pause: "M4 3H7V13H4ZM9 3H12V13H9Z",
  forward: "M11 3H13V13H11ZM3 3V13L10 8Z",
  full: "M2 2H6.5V4H4V6.5H2ZM9.5 2H14V6.5H12V4H9.5ZM2 9.5H4V12H6.5V14H2ZM12 9.5H14V14H9.5V12H12Z",
  options: "M1.5 6.7H4.1V9.3H1.5ZM6.7 6.7H9.3V9.3H6.7ZM11.9 6.7H14.5V9.3H11.9Z",
};

export const sign = (name) => svg("svg", { viewBox: "0 0 16 16", class: "sign", "aria-hidden": "true" }, svg("path", { d: SIGNS[name] }));

export const button = (label, onclick, { name, hint, strong } = {}) =>
  h("button", { type: "button", onclick, title: hint, "aria-label": hint, class: strong ? "strong" : name ? "round" : "" }, ...(name ? [sign(name)] : []), label);

export const drawing = ([d, isLines], role, size = 16) => {
  const style = isLines ? `fill:none;stroke:${paint(role)};stroke-width:1.8` : `fill:${paint(role)}`;
  return svg("svg", { viewBox: "0 0 16 16", width: size, height: size, class: "sign", "aria-hidden": "true" }, svg("path", { d, style }));
};

export function download(html, name) {
  const link = h("a", { href: URL.createObjectURL(new Blob([html], { type: "text/html" })), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 10000);
}

export const sentence = (text) => splitSpans(text).map(([part, tags]) => tags.reduce((inner, tag) => h(tag, {}, inner), part));

// A list of things to do, at a place. Arrows walk through it, Escape closes it.
export function menuOf(rows, choose) {
  const items = rows.map(([name, label]) => h("button", { type: "button", role: "menuitem", onclick: () => choose(name) }, label));
  const menu = h("div", { role: "menu" }, ...items);
  menu.addEventListener("keydown", (event) => {
    const turn = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!turn) return;
    event.preventDefault();
    const at = items.indexOf(menu.getRootNode().activeElement);
    items[(at + turn + items.length) % items.length].focus();
  });
  return menu;
}
