// Which film a telephone shows, and in which layout: the whole one if its letters can be read there, else the shorter one of the slides.

import { ALMOST, needs, seen } from "./camera.js";
import { textAt } from "./film.js";
import { folded } from "./fold.js";
import { inPanels } from "./panels.js";
import { slimmed, tightened } from "./slim.js";

const EDGES = 24; // px beside a film
const HIGHEST = 0.7; // of the screen: the caption is below
const PART = 1 / 1.2; // this share of a picture has to be seen at once; otherwise the shorter film may be better
const WORTH = 0.85; // a picture that cannot fit gets a new layout only if this makes it that much narrower

// Return one of these films, the whole one first, in a layout that has room. What is still too wide is moved by a thumb.
export function forTelephone(films, language) {
  const width = innerWidth - EDGES;
  const choices = films.map((film) => {
    const say = (text) => textAt(text, film.words, language, 0), need = needs(film, say), room = seen(need, width);
    return { film, say, need, room: room * ALMOST - 1, share: room / (need.right - need.left) };
  });
  const { film, say, need, room, share } = choices.find((choice) => choice.share >= PART) ?? choices.at(-1);
  if (share * ALMOST >= 1) return film;
  const [whole] = choices, own = () => (whole.film.frames.every(({ panels }) => panels.length) ? inPanels(whole.film, whole.room) : undefined);
  const narrow = (film === whole.film ? own() : undefined) ?? slimmed(film, room, need.letters, say) ?? folded(film, [room, (HIGHEST * innerHeight * room) / width], say) ?? own();
  const best = choices.reduce((best, choice) => (choice.share > best.share ? choice : best));
  return narrow ?? tightened(best.film, WORTH * (best.need.right - best.need.left), best.say) ?? best.film;
}
