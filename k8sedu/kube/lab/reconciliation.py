"""The laboratory of one controller: create three Pods, delete one, and watch the controller replace
it.

The laboratory opens with a film of these steps. Then you can move the slider or click a Pod. If you
step back first, your action replaces everything after that step.

Left out: more than one ReplicaSet. A single loop is enough to show how all controllers work.
"""

from dataclasses import replace

from k8sedu.kube.sim.reconciliation import MAX_REPLICAS, Moment, tell
from k8sedu.kube.views.replicas import replicas_film
from k8sedu.language import Words
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.seeds import stream
from k8sedu.stage.animation.document import Document, Slider
from k8sedu.stage.widgets.explore import Event, Explorer, opens
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
from k8sedu.trace import Trace, freeze

STORY: tuple[int | str, ...] = (3, "oldest")
"""The actions in the opening film: request three Pods, then delete the oldest."""


class ReplicasLaboratory(Explorer):
    """An interactive controller: you set the desired number of Pods and delete Pods.

    >>> laboratory = replicas_lab()
    >>> laboratory.ask(4)
    >>> len(laboratory.trace[-1].frame.pods)
    4
    """

    def __init__(self, *, seed: int = 0, language: str | None = None) -> None:
        """Open the laboratory with the film of `STORY`."""
        self.seed = seed
        self.language = language
        self.history = History(STORY, lambda orders: tell(orders, stream(seed, "reconciliation")))
        super().__init__(self._build_film(), self._handle_lab_event, is_story=True)

    @property
    def orders(self) -> list[int | str]:
        """The actions so far: numbers of desired Pods, and names of deleted ones."""
        return list(self.history.done)

    @property
    def moments(self) -> list[Moment]:
        """All steps so far."""
        return [moment for snapshot in self.history.run for moment in snapshot]

    @property
    def trace(self) -> Trace:
        """All steps so far as a run, with the Pods after each step."""
        recorder = Recorder("kube.reconciliation", seed=self.seed, parameters={})
        for number, moment in enumerate(self.moments):
            pods = {pod.name: {"node": pod.node, "state": pod.state} for pod in moment.pods}
            frame = freeze({"wanted": moment.wanted, "pods": pods})
            recorder.record(number, moment.kind, "", freeze({"names": moment.names}), frame)
        return recorder.trace()

    def ask(self, wanted: int) -> None:
        """Set the desired number of Pods, at the end of the film."""
        self.act(Event(time_us=0, step=len(self.moments) - 1, control="replicas", value=wanted))

    def delete(self, name: str) -> None:
        """Delete a Pod, at the end of the film."""
        self.act(Event(time_us=0, step=len(self.moments) - 1, action="delete", shape=f"pod/{name}"))

    def _build_film(self, start: int | None = None) -> Document:
        film = replicas_film(self.moments, language=self.language)
        desired = self.moments[start or 0].wanted
        slider = Slider(
            "replicas",
            Words("desired Pods", "期望的 Pod 数"),
            low=0,
            high=MAX_REPLICAS,
            step=1,
            value=desired,
        )
        return replace(film, controls=(slider, UNDO), start=start)

    def _handle_lab_event(self, event: Event) -> Document | None:
        """Add the reader's action after the current step. It replaces everything that came
        later.
        """
        if event.control == UNDO.id:
            self.history.undo()
            return self._build_film(start=len(self.moments) - 1)
        action: int | str | None = None
        if event.control == "replicas" and isinstance(event.value, int | float):
            action = round(event.value)
        elif event.action == "delete" and event.shape:
            action = event.shape.rpartition("/")[2]
        if action is None:
            return None
        kept_count = self._find_action_index(event.step) + 1
        notice = describe_replaced_actions(len(self.orders) - kept_count)
        self.history.change((*self.orders[:kept_count], action))
        film = self._build_film(start=len(self.moments) - len(self.history.run[-1]))
        return replace(film, plays=True, notice=notice)

    def _find_action_index(self, step: int) -> int:
        """Return the index of the action that caused a step."""
        for index, moments in enumerate(self.history.run):
            if step < len(moments):
                return index
            step -= len(moments)
        return len(self.history.run) - 1


@opens("kube.replicas_lab")
def replicas_lab(*, seed: int = 0, language: str | None = None) -> ReplicasLaboratory:
    """Open the laboratory of one controller.

    Args:
        seed: the seed of the generated Pod names.
        language: "en" or "zh"; by default, the chosen language.
    """
    return ReplicasLaboratory(seed=seed, language=language)
