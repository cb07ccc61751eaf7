"""Draw any moment of one run in any form. All moments share a layout and a chart."""

from collections.abc import Callable
from functools import cache, cached_property
from typing import NamedTuple

from k8sedu.kube.customers.records import REPORT
from k8sedu.kube.views.cluster.causes import Link, pod_details
from k8sedu.kube.views.cluster.names import sender_of
from k8sedu.kube.views.cluster.picture.arrangement import Arrangement, Wishes
from k8sedu.kube.views.cluster.picture.board import MISSING, STRAY, Board, Pod
from k8sedu.kube.views.cluster.picture.headlines import Headline, write_headline
from k8sedu.kube.views.cluster.picture.moments import TICK, Moment
from k8sedu.kube.views.cluster.picture.scene import Action, Drawing
from k8sedu.kube.views.cluster.picture.survey import Survey
from k8sedu.kube.views.cluster.picture.timeline import Timeline
from k8sedu.kube.views.cluster.traffic import count_requests_since, estimate_requests
from k8sedu.stage.scenes.forms import Form, Period
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Detail
from k8sedu.trace import Frozen, Trace

PASSIVE_KINDS = ("fault", "failed", "start", "end", REPORT)
"""The kinds of steps whose actor does not do anything."""
type Decorate = Callable[[Scene, Trace, int], Scene]
"""Changes the scene of a step of a run."""
MAX_READINGS = 200
"""How many moments an artist keeps for their other forms. A long film would need much memory."""


class Window(NamedTuple):
    """The period on the chart's axis, and the time up to which the chart is drawn."""

    period: Period
    until_us: int


class Reading(NamedTuple):
    """What a page, a phone and a slide all show at a moment."""

    moment: Moment
    board: Board
    headline: Headline


class Artist:
    """Draws the moments of a run.

    Args:
        trace: the run, with its traffic in the frames.
        survey: what its film needs room for.
        only: the workloads to show; by default, all.
        counted_from_us: the time from which requests are counted.
        decorate: adds a lab's menus.
    """

    def __init__(
        self,
        trace: Trace,
        survey: Survey,
        *,
        only: tuple[str, ...] = (),
        counted_from_us: int = 0,
        decorate: Decorate | None = None,
    ) -> None:
        """Draw nothing yet."""
        self.trace = trace
        self.survey = survey
        self.only = only
        self.arrange = cache(self._arrange)
        self._counted_from_us = counted_from_us
        self._decorate = decorate
        self._draw_timeline = cache(self._make_timeline)
        self._explain_creation = cache(self._make_details)
        self._links: dict[int, Link] = {}
        self._readings: dict[tuple[int, int], Reading] = {}

    def _arrange(self, form: Form, wishes: Wishes) -> Arrangement:
        return Arrangement(self.survey, form, wishes, self.only)

    def _make_timeline(self, layout: Arrangement, window: Window) -> Timeline:
        return Timeline(self.trace, layout, *window)

    def read_moment(self, moment: Moment, *, label_count: int = 0) -> Reading:
        """Return what the picture shows and says at a moment."""
        # Hashing a moment would read its whole frames. The reading keeps it alive, and so its id.
        key = id(moment), label_count
        if key in self._readings:
            return self._readings[key]
        board = self._read_board(moment, label_count)
        reading = Reading(moment, board, self._write_headline(moment, board))
        if len(self._readings) < MAX_READINGS:
            self._readings[key] = reading
        return reading

    def _read_board(self, moment: Moment, label_count: int) -> Board:
        frame = self.trace[moment.last].expect_frame()
        if moment.kind == TICK:
            frame = self._estimate_frame(moment.last, moment.time_us)
        if 0 < self._counted_from_us <= moment.time_us:
            frame = count_requests_since(frame, self._baseline)
        board = Board(frame, moment.decisions, self.survey, moment.last, label_count=label_count)
        if self.only:
            board.workloads = [item for item in board.workloads if item.name in self.only]
        return board

    def _estimate_frame(self, last: int, time_us: int) -> Frozen:
        """Return the frame of a step, with the requests up to a time before the next step."""
        if last + 1 == len(self.trace):
            return self.trace[last].expect_frame()
        return estimate_requests(self.trace[last], self.trace[last + 1], time_us)

    @cached_property
    def _baseline(self) -> Frozen:
        last = self.trace.at(self._counted_from_us - 1).index
        services: Frozen = self._estimate_frame(last, self._counted_from_us).services
        return services

    def _write_headline(self, moment: Moment, board: Board) -> Headline:
        if 0 < self._counted_from_us <= moment.time_us:
            steps = tuple(
                step._replace(frame=count_requests_since(step.expect_frame(), self._baseline))
                for step in moment.steps
            )
            moment = moment._replace(steps=steps)
        headline = write_headline(self.trace, moment, board)
        return headline if moment.caption is None else headline._replace(caption=moment.caption)

    def draw(self, moment: Moment, form: Form, wishes: Wishes, window: Window) -> Scene:
        """Return the picture of a moment."""
        layout = self.arrange(form, wishes)
        _, board, (title, caption, _) = self.read_moment(moment, label_count=layout.label_count)
        drawing = Drawing(board, layout, self._find_action(moment, board.frame), self._describe_pod)
        axis = None
        if layout.detail.has_chart:
            timeline = self._draw_timeline(layout, window)
            drawing.shapes += timeline.draw(moment.time_us)
            axis = timeline.axis
        scene = form._replace(height=layout.height).scene(
            drawing.shapes,
            title=title,
            caption=caption if caption.en else "",
            axis=axis,
            description=tuple(drawing.description),
        )
        return self._decorate(scene, self.trace, moment.last) if self._decorate else scene

    def _find_action(self, moment: Moment, frame: Frozen) -> Action:
        is_acting = moment.decider and moment.decisions[moment.decider].stance == "acts"
        actors = [step.actor for step in moment.steps if step.kind not in PASSIVE_KINDS]
        if not moment.steps and moment.decider:
            actors = [moment.actor]
        client = sender_of(self.trace, moment.steps[0]) if "kubectl" in actors[:1] else "kubectl"
        return Action.of(actors, frame, owner=moment.decider if is_acting else "", client=client)

    def _describe_pod(self, pod: Pod) -> tuple[Detail, ...]:
        if pod.state in {MISSING, STRAY}:
            return ()
        return self._explain_creation(pod.key, self.survey.creations[pod.key, pod.created_us])

    def _make_details(self, key: str, first_step: int) -> tuple[Detail, ...]:
        """Return a Pod's name and images, and the steps that have led to it."""
        images = self.trace[first_step].expect_frame().pods[key].images
        creation = find_creation(self.trace, key, first_step)
        return pod_details(self.trace, key, images, creation, self._links)


def find_creation(trace: Trace, key: str, step: int) -> int | None:
    """Return the step that has created the Pod which a later step has, if the run has that step."""
    while step and key in trace[step - 1].expect_frame().pods:
        step -= 1
    return step if trace[step].detail.get("object") == f"Pod/{key}" else None
