"""The two trees of any etcd run, as an animation and as a lab.

A cluster records no paths through the trees, so its requests run again on one store. That needs a
simulation, which is why these functions are not among the views.
"""

from typing import Literal

from k8sedu.etcd.lab.store import Laboratory
from k8sedu.etcd.sim.store_run import store_run
from k8sedu.etcd.views.trees.film import story_film
from k8sedu.stage.animation.document import Document
from k8sedu.stage.signatures import animation
from k8sedu.trace import Trace


@animation
def tree_film(
    trace: Trace,
    *,
    start_ms: float | None = None,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
) -> Document:
    """Animate the path of each request through both trees."""
    return story_film(
        store_run(trace), start_ms=start_ms, end_ms=end_ms, language=language, theme=theme
    )


def tree_lab(trace: Trace) -> Laboratory:
    """Open the lab of the store after the requests of a run."""
    return Laboratory(**store_run(trace).parameters)
