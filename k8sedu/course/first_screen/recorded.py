"""The recorded election on the first screen of the site, and its still for the course map."""

from functools import cache

from k8sedu import raft
from k8sedu.raft.views.election.outages import Act, outages
from k8sedu.stage.animation.document import Document
from k8sedu.stage.rendering.svg import still

RUN = (
    "at 400 crash n5",
    "at 1000 crash n4",
    "at 1600 crash n1",
    "at 2200 restart n5",
    "at 2200 restart n4",
    "at 2200 restart n1",
)
"""What the reader does in each act. Each server that is stopped is the leader at that time."""


def picture(language: str) -> str:
    """Return a picture from the end of the film's first act as SVG: five servers and their
    leader.
    """
    film, acts = recorded_acts()
    return still(film.frames[acts[0].last].scene, language=language)


@cache
def recorded_acts() -> tuple[Document, tuple[Act, ...]]:
    """Return the film, and the act that each click plays."""
    return outages(raft.simulate(size=5, seed=7, duration_ms=2_800, faults=RUN))
