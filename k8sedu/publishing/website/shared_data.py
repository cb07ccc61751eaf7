"""Store the films of a site, and the runs of its labs, once for the pages of both languages.

Each becomes a script that puts the data back into its page. The browser runs that script while it
reads the page, so the page's own scripts find the data as in a page that is built alone.
"""

import base64
import gzip
import re
from collections.abc import Callable

from k8sedu.stage.browser.repeats import PACKED

MIN_LENGTH = 3_000
"""Shorter data stays in its page."""
ENGLISH = b'"language":"en"'
CHINESE = b'"language":"zh"'
SLIDE_LAB = re.compile(r' data-lab="(?P<lab>[^"\']*)"(?P<rest>[^>]*>)')
"""Matches the end of the opening tag of a film that can become a lab."""
PACKED_RUN = re.compile(rf"H4sI[A-Za-z0-9+/=]{{{MIN_LENGTH},}}")
RUN_MARK = "(shared run)"
FILM = re.compile(f"{PACKED.pattern}</script>")

RESTORE_FILM = """document.currentScript.previousElementSibling.prepend("{film}");
document.currentScript.remove();
"""
RESTORE_RUN = """{{
const data = document.currentScript.parentElement.dataset;
data.lab = data.lab.replace("{mark}", "{run}");
document.currentScript.remove();
}}
"""


def extract_films(page: str, link_script: Callable[[str], str]) -> str:
    """Return a page without its large films. `link_script` stores a script, and returns its tag.

    A film has the words of both languages, and names the language in which it opens. The stored
    film opens in English. A Chinese page keeps `#zh` in its place, which the player reads.
    """

    def link_film(match: re.Match[str]) -> str:
        opening_tag, packed = match.groups()
        if len(packed) < MIN_LENGTH:
            return match[0]
        film = gzip.decompress(base64.b64decode(packed))
        suffix = ""
        if CHINESE in film and ENGLISH not in film:
            film = film.replace(CHINESE, ENGLISH)
            suffix = "#zh"
        repacked = base64.b64encode(gzip.compress(film, mtime=0)).decode()
        return f"{opening_tag}>{suffix}</script>{link_script(RESTORE_FILM.format(film=repacked))}"

    return FILM.sub(link_film, page)


def extract_runs(page: str, link_script: Callable[[str], str]) -> str:
    """Return a deck without the large runs of its labs."""

    def link_runs(match: re.Match[str]) -> str:
        runs = PACKED_RUN.findall(match["lab"])
        tags = (link_script(RESTORE_RUN.format(mark=RUN_MARK, run=run)) for run in runs)
        # What remains is JSON, of which escaped quotation marks would be two fifths.
        lab = PACKED_RUN.sub(RUN_MARK, match["lab"]).replace("&quot;", '"')
        return f" data-lab='{lab}'{match['rest']}{''.join(tags)}"

    return SLIDE_LAB.sub(link_runs, page)
