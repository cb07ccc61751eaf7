// Give each sentence of a walkthrough its own page in a deck's print layout. The build evaluates this function after paper.js.

async () => {
  const deck = Reflect.get(window, "k8seduDeck");

  /** A copy of an element lacks its shadow root, in which a player draws. @param {Element} page */
  function copyPage(page) {
    const copy = /** @type {Element} */ (page.cloneNode(true));
    const twins = copy.querySelectorAll("*");
    page.querySelectorAll("*").forEach(({ shadowRoot }, number) => {
      if (shadowRoot) twins[number].attachShadow({ mode: "open" }).append(...[...shadowRoot.children].map((child) => child.cloneNode(true)));
    });
    return copy;
  }

  for (const film of deck.films()) {
    const player = deck.playerOf(film);
    if ("still" in film.closest(".film").dataset) continue;
    const page = film.closest(".pdf-page");
    for (const step of player.scrubber.sentences) {
      player.freeze(step);
      await new Promise((done) => requestAnimationFrame(done));
      if (step < player.clock.last) page.before(copyPage(page));
    }
  }
}
