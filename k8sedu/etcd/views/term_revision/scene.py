"""A still image of term and revision over a whole run.

It is the drawing of `term_revision_timeline` as a scene. So it has both languages, does not depend
on the machine's fonts, and fits a web page.
"""

from k8sedu.etcd.views.term_revision.film import overview
from k8sedu.etcd.views.term_revision.timelines import Source, read_term_history
from k8sedu.language import Words
from k8sedu.stage.scenes.scene import Scene


def term_revision_scene(source: Source, *, caption: str | Words = "") -> Scene:
    """Draw term and revision of a run of `etcd.simulate`, or of a real cluster's responses.

    >>> rows = [
    ...     {"at_ms": 0, "raft_term": 2, "revision": 2},
    ...     {"at_ms": 9, "raft_term": 4, "revision": 3},
    ... ]
    >>> term_revision_scene(rows).title.en
    'From term 2 to term 4, the revision never falls'
    """
    return overview(read_term_history(source), caption=caption)
