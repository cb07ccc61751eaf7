"""Build a deck from a notebook: run the notebook, arrange its slides, then write, measure and print
the deck.

The deck is first written to a temporary file and measured. It replaces an older deck only if the
build succeeds, so a lecturer who builds it the night before always has a working deck. A deck that
only took too long to measure works, and is kept.

Left out: keeping outputs on disk, where they would become outdated. Only `watching` reuses them.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any

from k8sedu.host.files import write_whole
from k8sedu.markup.branding import branding_of
from k8sedu.markup.browser import (
    PAGE_TIMEOUT_MS,
    BrowserError,
    BrowserTimeoutError,
    Visit,
    chromium,
    create_browser_folder,
    report_timeout,
)
from k8sedu.markup.notebook import Notebook
from k8sedu.slides import fit, handout, paper, powerpoint
from k8sedu.slides.deck import html_of
from k8sedu.slides.legibility import name_small_labels
from k8sedu.slides.lessons.running import Runs, run_for_deck
from k8sedu.slides.live.labs import connect_labs
from k8sedu.slides.structure import Deck, deck_of
from k8sedu.stage.export.template import load_template
from k8sedu.stage.scenes.theme import Theme
from k8sedu.web.pages.execution import as_saved, ignore_progress, suggest_saved_outputs

PPTX_SCALE_FACTOR = 1.5
"""Number of pixels in a PowerPoint picture for each px of a slide. A picture is then 1920 pixels
wide.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class DeckOptions:
    """Settings of a build: files, theme, language, notes, and whether a browser measures the
    slides.
    """

    html: Path
    pdf: Path | None = None
    pptx: Path | None = None
    theme: Theme = "light"
    language: str | None = None
    notes: bool = True
    measured: bool = True
    strict: bool = False
    """Whether a slide that is too full is an error, instead of being split or scaled."""
    targets: Mapping[str, str] = field(default_factory=dict)
    """Targets of links to other notebooks."""
    saved: bool = False
    """Whether to show the outputs that were saved in the notebook, instead of running it."""
    logo: Path | None = None
    footer: str | None = None
    template: Path | None = None
    """A .pptx or .potx file whose layouts the PPTX uses."""
    handout: Path | None = None
    """A PDF without the answers."""
    python: str = ""
    """The path of `python.js`, relative to the HTML file. With it, animations open as labs."""


def build(
    path: Path, order: DeckOptions, *, on_progress: Callable[[int, int], None] = ignore_progress
) -> Deck:
    """Run a notebook or a lesson's source, and write its deck.

    Raises:
        NotebookError: the notebook cannot be read or run.
        BrowserError: there is no browser for a PDF, a PPTX or a strict order; or the order is
            strict, and a slide overflows, a script fails, or the deck uses the network.
    """
    return build_series([path], order, on_progress=on_progress)


def build_series(
    paths: Sequence[Path],
    order: DeckOptions,
    *,
    on_progress: Callable[[int, int], None] = ignore_progress,
    runs: Runs | None = None,
) -> Deck:
    """Write one deck with the slides of several notebooks or lessons; see `build`. `runs` keeps
    their outputs for the next build.
    """
    if order.template:
        load_template(order.template)  # refuse an unsuitable one before the notebooks run
    decks = [
        _arrange_slides(_load_notebook(path, order, on_progress, runs), order) for path in paths
    ]
    deck, page, lab_remarks = _render_deck(
        _join_decks(decks) if len(decks) > 1 else decks[0], order
    )
    write_whole(order.html, page)
    return replace(deck, remarks=(*deck.remarks, *lab_remarks))


def _load_notebook(
    path: Path, order: DeckOptions, on_progress: Callable[[int, int], None], runs: Runs | None
) -> Notebook:
    if order.saved:
        return as_saved(path)
    with suggest_saved_outputs(path):
        return run_for_deck(
            path,
            language=order.language,
            on_progress=on_progress,
            runs=runs,
            is_live=bool(order.python),
        )


def _join_decks(decks: Sequence[Deck]) -> Deck:
    # The id of a slide is its address, and two notebooks may have the same ids.
    slides = tuple(
        replace(slide, cell=f"part{number}-{slide.cell}")
        for number, deck in enumerate(decks, start=1)
        for slide in deck.slides
    )
    remarks = tuple(f"{deck.title}: {remark}" for deck in decks for remark in deck.remarks)
    title = " · ".join(deck.title for deck in decks)
    return replace(decks[0], title=title, slides=slides, remarks=remarks)


def write(notebook: Notebook, order: DeckOptions) -> Deck:
    """Write the deck of an executed notebook."""
    deck, page = render_notebook_deck(notebook, order)
    write_whole(order.html, page)
    return deck


def render_notebook_deck(notebook: Notebook, order: DeckOptions) -> tuple[Deck, str]:
    """Return the deck of an executed notebook, and its HTML. If `order` requires it, measure the
    deck first.
    """
    deck, page, _ = _render_deck(_arrange_slides(notebook, order), order)
    return deck, page


def _arrange_slides(notebook: Notebook, order: DeckOptions) -> Deck:
    branding = branding_of(notebook, logo=order.logo, footer=order.footer)
    return deck_of(notebook, theme=order.theme, language=order.language, branding=branding)


def _render_deck(deck: Deck, order: DeckOptions) -> tuple[Deck, str, list[str]]:
    """Return the measured deck, its HTML, and remarks on slides that cannot be live."""
    deck, lab_remarks = connect_labs(deck, is_saved=order.saved) if order.python else (deck, [])
    render = partial(html_of, deck, theme=order.theme, notes=order.notes, targets=order.targets)
    # Measuring and printing must not start Python, which would put labs in place of their films.
    plain_page = render()
    page = render(python=order.python) if deck.labs else plain_page
    return _measure_deck(deck, page, plain_page, order), page, lab_remarks


def _measure_deck(deck: Deck, page: str, plain_page: str, order: DeckOptions) -> Deck:
    needs_browser = order.strict or order.pdf or order.pptx or order.handout
    if not (order.measured or needs_browser):
        return deck
    with ExitStack() as stack:
        try:
            browser = stack.enter_context(chromium())
        except BrowserError as error:
            if needs_browser:
                raise
            remark = f"full slides are fitted when the deck opens, but cannot be listed: {error}"
            return replace(deck, remarks=(*deck.remarks, remark))
        try:
            with report_timeout("measuring the deck"):
                return _measure_and_print(deck, plain_page, order, browser)
        except BrowserTimeoutError as error:
            return _keep_unmeasured(deck, page, order, error)


def _keep_unmeasured(deck: Deck, page: str, order: DeckOptions, error: BrowserTimeoutError) -> Deck:
    """Return the deck with a remark. It does not need the measurement, since it fits itself.

    Raises:
        BrowserTimeoutError: the order is strict; or it has exports, and only the HTML was written.
    """
    advice = "shorten long outputs, or tag them scroll-output"
    if order.strict:
        raise BrowserTimeoutError(f"{error}, so --strict did not write {order.html}; {advice}")
    exports = [str(file) for file in (order.pdf, order.handout, order.pptx) if file]
    if exports:
        write_whole(order.html, page)
        raise BrowserTimeoutError(
            f"{error}, so {order.html} was written, but the export to {', '.join(exports)} did"
            f" not finish; {advice}"
        )
    remark = f"{error}, so the HTML was written without checking for full slides; {advice}"
    return replace(deck, remarks=(*deck.remarks, remark))


def inspect(deck: Deck, html: str, order: DeckOptions, browser: Any) -> list[str]:
    """Measure a deck in a browser, write the requested PDF and PPTX files, and return remarks on
    them.
    """
    return list(_measure_and_print(replace(deck, remarks=()), html, order, browser).remarks)


def _measure_and_print(deck: Deck, html: str, order: DeckOptions, browser: Any) -> Deck:
    remarks: list[str] = []
    with _open_in_browser(html, browser) as visit:
        try:
            visit.check(str(order.html))
        except BrowserError as error:  # such as an output's script that needs Jupyter
            if order.strict:
                raise
            remarks.append(str(error))
        if order.strict:
            fit.check(visit.page, str(order.html))
        fitted = fit.fitted_deck(visit.page, deck)
        if order.pdf:
            paper.prepare(visit.page)  # a heading with its answer can take room from the picture
        remarks += name_small_labels(fit.measure_labels(visit.page, fitted), "the deck")
        if order.pdf:
            paper.save(visit.page, order.pdf)
    if order.handout:
        remarks += handout.name_unmarked_answers(deck)
        questions = handout.make_handout_deck(deck)
        page = html_of(questions, theme=order.theme, notes=False, targets=order.targets)
        with _open_in_browser(page, browser) as visit:
            paper.prepare(visit.page)
            paper.save(visit.page, order.handout)
    if order.pptx:
        template_deck, pptx_remarks = _save_pptx(deck, html, order, order.pptx, browser)
        remarks += pptx_remarks
        if order.template:
            remarks += fit.name_further_splits(template_deck, fitted, order.template)
    return replace(fitted, remarks=(*fitted.remarks, *remarks))


def _save_pptx(
    deck: Deck, html: str, order: DeckOptions, target: Path, browser: Any
) -> tuple[Deck, list[str]]:
    """Return the deck as it is fitted to a template's room for content, and remarks."""
    template = load_template(order.template, order.theme)
    with _open_in_browser(
        powerpoint.lay_out(html, template), browser, scale_factor=PPTX_SCALE_FACTOR
    ) as visit:
        fitted = fit.fitted_deck(visit.page, deck)
        paper.prepare(visit.page)
        return fitted, powerpoint.save(
            fitted, visit.page, target, theme=order.theme, notes=order.notes, template=template
        )


@contextmanager
def _open_in_browser(html: str, browser: Any, *, scale_factor: float = 1) -> Iterator[Visit]:
    """Open a deck in print layout."""
    context = browser.new_context(
        viewport={"width": 1280, "height": 720}, device_scale_factor=scale_factor
    )
    context.set_default_timeout(PAGE_TIMEOUT_MS)
    visit = Visit(context.new_page())
    try:
        with create_browser_folder() as folder:
            file = folder / "deck.html"
            file.write_text(html, encoding="utf-8")
            fit.open_deck(visit, file)
            yield visit
    finally:
        context.close()
