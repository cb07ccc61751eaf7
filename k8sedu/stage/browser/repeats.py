"""Store equal films once in a page. A lesson often opens the same lab for several tasks, and a
server's compression does not find repeats of this size.
"""

import re
from itertools import count

from k8sedu.stage.browser.source import repeats_script

PACKED = re.compile(r'(<script type="text/plain" class="k8sedu-data")>([^<]+)')


def deduplicate_films(html: str) -> str:
    """Return a page's body in which a repeated film refers to the first one.

    >>> film = '<script type="text/plain" class="k8sedu-data">H4sI</script>'
    >>> deduplicate_films(film) == film, deduplicate_films(3 * film).count("H4sI")
    (True, 1)
    """
    indexes = count()
    first_indexes: dict[str, int] = {}

    def replace_repeat(match: re.Match[str]) -> str:
        index = next(indexes)
        first = first_indexes.setdefault(match[2], index)
        return match[0] if first == index else f'{match[1]} data-same-as="{first}">'

    shorter = PACKED.sub(replace_repeat, html)
    return html if shorter == html else f"{shorter}<script>{repeats_script()}</script>"
