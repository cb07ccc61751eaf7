"""The fairness laboratory: change what each user needs, and see who gets the next task, and whether
it pays to lie.

Left out: more than two users, to keep the picture simple; `views.drf_ledger` accepts any number.
"""

from dataclasses import replace

from k8sedu.language import Words
from k8sedu.mesos.drf import Vector, fill
from k8sedu.mesos.views import STEP_US, ledger_film
from k8sedu.sim.recorder import Recorder
from k8sedu.stage.animation.document import Control, Document, Slider
from k8sedu.stage.widgets.explore import Event, Explorer, opens
from k8sedu.trace import Trace, freeze

START = {
    "A/cpu": 1,
    "A/mem_gb": 4,
    "B/cpu": 3,
    "B/mem_gb": 1,
    "cluster/cpu": 9,
    "cluster/mem_gb": 18,
}
"""The initial position of each slider: the example from the paper."""


class Laboratory(Explorer):
    """A laboratory with two users, two resources and six sliders.

    >>> laboratory = lab()
    >>> laboratory.trace[-1].frame.tasks
    Frozen(A=3, B=2)
    """

    def __init__(self, *, language: str | None = None) -> None:
        self.amounts = dict(START)
        self.language = language
        super().__init__(self.ledger(), self._handle_slider)

    @property
    def capacity(self) -> Vector:
        """The resources of the cluster."""
        return {"cpu": self.amounts["cluster/cpu"], "mem_gb": self.amounts["cluster/mem_gb"]}

    @property
    def demands(self) -> dict[str, Vector]:
        """The resources that one task of each user needs."""
        return {
            user: {name: self.amounts[f"{user}/{name}"] for name in ("cpu", "mem_gb")}
            for user in ("A", "B")
        }

    @property
    def trace(self) -> Trace:
        """The allocation as a trace with one step per task."""
        recorder = Recorder("mesos.drf", seed=0, parameters=freeze(self.amounts))
        tasks = dict.fromkeys(self.demands, 0)
        for number, step in enumerate(fill(self.capacity, self.demands), start=1):
            tasks[step.user] += 1
            shares = {user: float(share) for user, share in step.shares.items()}
            frame = freeze({"tasks": dict(tasks), "shares": shares})
            recorder.record(number * STEP_US, "give", step.user, {}, frame)
        return recorder.trace()

    def trace_until(self, step: int) -> Trace:
        """Return the tasks given up to a step. Before the first, the run has a step without any, so
        that a check can always read the last frame.
        """
        if step:
            return super().trace_until(step)
        recorder = Recorder("mesos.drf", seed=0, parameters=freeze(self.amounts))
        tasks = dict.fromkeys(self.demands, 0)
        shares = dict.fromkeys(self.demands, 0.0)
        recorder.record(0, "start", "", {}, freeze({"tasks": tasks, "shares": shares}))
        return recorder.trace()

    def set(self, slider: str, value: int) -> None:
        """Move a slider: "A/cpu", "B/mem_gb", "cluster/cpu", …"""
        self.act(Event(time_us=0, step=0, control=slider, value=value))

    def ledger(self) -> Document:
        """Return the ledger for the current positions of the sliders, with the sliders."""
        film = ledger_film(self.capacity, self.demands, language=self.language)
        return replace(film, controls=tuple(self._make_slider(name) for name in START))

    def _make_slider(self, name: str) -> Control:
        owner, _, resource = name.partition("/")
        low, high = (4, 40) if owner == "cluster" else (1, 8)
        owner_zh = "集群" if owner == "cluster" else owner
        label = Words(f"{owner}: {resource}", f"{owner_zh}：{resource}")
        return Slider(name, label, low=low, high=high, step=1, value=self.amounts[name])

    def _handle_slider(self, event: Event) -> Document | None:
        if event.control not in self.amounts or not isinstance(event.value, int | float):
            return None
        self.amounts[event.control] = round(event.value)
        film = self.ledger()
        return replace(film, start=len(film.frames) - 1)  # start at the result


@opens("mesos.lab")
def lab(*, language: str | None = None) -> Laboratory:
    """Open the laboratory of dominant resource fairness with the example from the paper."""
    return Laboratory(language=language)
