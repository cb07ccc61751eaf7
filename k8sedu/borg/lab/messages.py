"""The view "messages", which joins an observer of the cell to the sequence diagram."""

from dataclasses import replace

from k8sedu.borg.sim.message_log import list_messages
from k8sedu.borg.views.sequence.film import build_film
from k8sedu.borg.views.sequence.timeline import Traffic
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.parts import Names
from k8sedu.stage.signatures import PageTheme, animation
from k8sedu.trace import Trace
from k8sedu.trace.moments import end_of
from k8sedu.trace.view_options import takes


@animation
@takes("only")
def message_film(
    trace: Trace,
    *,
    only: Names | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    language: str | None = None,
    theme: PageTheme = "auto",
) -> Document:
    """Return the sequence diagram of a Borg run.

    >>> from k8sedu import borg
    >>> message_film(borg.simulate(duration="2s")).frames[2].scene.title.en
    'b1 is the master of term 1'

    Raises:
        K8sEduError: the run has no frames or cannot be repeated, or `only` has an unknown name.
    """
    end_us = end_of(trace) if end_ms is None else round(end_ms * 1000)
    traffic = Traffic(trace, list_messages(trace), (round(start_ms * 1000), end_us), only)
    return replace(build_film(traffic), language=language, theme=theme)
