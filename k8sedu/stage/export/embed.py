"""An animation, or some of its steps, as one HTML page with the player."""

from dataclasses import replace

from k8sedu.stage.browser.embedding import page_of, page_part
from k8sedu.stage.export.pages import Pages


def write(pages: Pages) -> bytes:
    """Return the page. Unless a theme was chosen, the player follows the reader's."""
    options = pages.options
    theme = options.theme or pages.document.theme
    film = replace(pages.excerpt(), language=pages.language, theme=theme)
    page = page_of(film, page_part(film), title=bool(options.title), caption=options.caption)
    return page.encode()
