"""A sentence as the output of a cell."""

from k8sedu import kube
from k8sedu.language import Words
from k8sedu.stage.widgets.sentence import Sentence


def test_markers_become_html() -> None:
    """Text of a user stays text, and code has its own font."""
    shown = Sentence(Words("**Two < three:** `a < b`", ""))
    assert shown._repr_html_() == "<p><b>Two &lt; three:</b> <code>a &lt; b</code></p>"
    assert repr(shown) == "Two < three: `a < b`"


def test_a_search_without_a_finding_can_be_played() -> None:
    """`play(find_violation(...))` says that there is no run."""
    assert "found no mistake" in repr(kube.views.play(None))
