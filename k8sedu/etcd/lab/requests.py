"""The lab of requests: type what each client sends, and pause or crash it in between."""

from collections.abc import Sequence

from k8sedu.etcd.lab.cluster import ClusterLab
from k8sedu.etcd.sim import simulate
from k8sedu.etcd.views.requests.live import LiveFilm, choose_span_us
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.stage.widgets.explore import opens
from k8sedu.trace import Trace

WINDOW_PLAYS_US = 12_000_000
"""How long the playhead takes to cross the picture, at least."""
LABELS_PER_WINDOW = 8
EXAMPLE = """
at 0 timeout n1
at 0.5s c1: grant 7 4; at 0.5s c1: keep 7
at 0.5s c2: grant 8 9; at 0.5s c2: keep 8
at 3s c1: txn if create /lock = 0 then put /lock c1 lease 7
"""


class RequestLaboratory(ClusterLab):
    """A cluster as its clients see it. `trace` is the current run.

    >>> lab = request_lab()
    >>> lab.type("c2: get /lock")
    >>> lab.film.frames[lab.step].scene.title.en
    'c2 reads /lock = c1'
    """

    view = "requests"
    default_title = Words("Request lab", "请求实验")

    def __init__(self, trace: Trace) -> None:
        """Open the lab at the end of a run."""
        self._span_us = choose_span_us(trace)
        self.min_slowdown = max(WINDOW_PLAYS_US / self._span_us, 1)
        super().__init__(trace)

    def draw_view(self, trace: Trace) -> LiveFilm:
        """Return the picture of requests."""
        return LiveFilm.of(trace, self._span_us)

    def find_consequence_us(self, faults: Sequence[Fault], now_us: int) -> int:
        """Play on a little, so that the label of a paused reader's next request has room."""
        room_us = self._span_us // LABELS_PER_WINDOW
        return max(super().find_consequence_us(faults, now_us) + room_us // 2, now_us + room_us)


@opens("etcd.request_lab")
def request_lab(
    script: str = EXAMPLE, *, size: int = 3, seed: int = 0, duration: str | None = None
) -> RequestLaboratory:
    """Open the lab of requests. By default, two clients renew a lease each, and c1 holds a lock.

    Args:
        script: what has happened so far, as in `etcd.simulate`.
        size: the number of members.
        seed: selects one of the possible runs.
        duration: the time at which the lab opens, such as "5s".
    """
    return RequestLaboratory(simulate(script, size=size, seed=seed, duration=duration))
