"""The scheduling lab: change a job's usage, submit jobs, and crash machines and masters.

Every action adds a line to the script; see `k8sedu.stage.widgets.script_lab`. `controls` has the
menus and sliders.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from itertools import count
from typing import Any, cast

from k8sedu.borg.faults import FAULTS
from k8sedu.borg.frames import frame_of
from k8sedu.borg.job_lines import list_submitted_jobs, write_job
from k8sedu.borg.lab import controls
from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.borg.sim import call_of, run_call, shop_cell
from k8sedu.borg.sim.plans import FUTURE_MS, Draft, Plan
from k8sedu.borg.sim.program import write_program
from k8sedu.borg.views.cell_board import CellBoards
from k8sedu.borg.views.consequences import find_line_consequence, find_next_placement, find_rest
from k8sedu.borg.views.decisions import Decision
from k8sedu.borg.views.live.film import LiveFilm, count_shown_steps
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import FORMS, quote
from k8sedu.stage.animation.document import Control, Document
from k8sedu.stage.widgets.explore import Event, opens
from k8sedu.stage.widgets.later_parts import hides_at_first
from k8sedu.stage.widgets.running_lab import LabActionError
from k8sedu.stage.widgets.script_lab import ScriptLab
from k8sedu.trace import LineRecord, Trace
from k8sedu.trace.view_options import takes

ROUND_US = 100_000
"""An action runs at the next multiple of this time, so the moment on screen stays as it is."""
SLIDER_KINDS = frozenset({"usage", "margin"})
SETTINGS = {"order": str, "preemption": bool, "reclamation": bool}
MENU_WORDS = {"pause": "isolate", "resume": "reconnect"}
"""Borg's `pause` cuts a machine off while its tasks keep running. Labs call that isolating."""
CHANGED_PARTS = {
    **dict.fromkeys(("crash", "restart", "pause", "resume"), "nodes queue filter status"),
    **dict.fromkeys(("partition", "heal"), "status"),
    **dict.fromkeys(SLIDER_KINDS, "nodes queue filter usage"),
    "submit": "nodes queue request filter",
    "cancel": "nodes queue",
    "scorer": "scores",
}


class Laboratory(ScriptLab):
    """An interactive cell. `trace` is the current run, for charts and tables.

    >>> laboratory = lab()
    >>> laboratory.click("machine/m2", "crash")
    >>> laboratory.trace.where("machine_crash")[0].actor
    'm2'
    """

    package = "borg"
    view = "scheduling"
    kinds = FAULTS
    menus = controls.MENUS
    future_us = 1_000 * FUTURE_MS
    extension_us = 3_000_000
    steps_per_second = 16
    changed_parts = CHANGED_PARTS

    def __init__(
        self, plan: Plan, *, language: str | None = None, opens_us: int | None = None
    ) -> None:
        """Open the lab on the run of a plan."""
        self.language = language
        self.draft = Draft.of(plan.template) if plan.template else Draft()
        """The job that the controls describe, and that "Submit" will add."""
        self._opening = plan
        super().__init__(plan.run(), opens_us=opens_us)

    @property
    def plan(self) -> Plan:
        """The inputs and actions of the current run."""
        plan = Plan.of_run(self.trace)
        return plan._replace(
            jobs=list_submitted_jobs(plan.faults),
            faults=tuple(fault for fault in plan.faults if fault.kind != "submit"),
            template=self._opening.template,
        )

    # -- the film ----------------------------------------------------------------------------------

    def draw_run(self, trace: Trace, title: Words | None) -> LiveFilm:  # noqa: ARG002  # no run has one
        """Return the film of a whole run."""
        return LiveFilm.of(trace)

    def build_film(self) -> Document:
        """Return the film of the current run with its menus, controls and script."""
        self.examples = tuple(
            controls.suggest_lines(self.trace, self._write_submission(), self._opening)
        )
        return replace(super().build_film(), language=self.language)

    def write_experiment(self) -> tuple[str, str]:
        """Return no scenario, and the run as Python code."""
        return "", write_program(self.trace)

    def list_controls(self) -> Sequence[Control]:
        """Return the controls that add lines, and those that describe the next job."""
        return tuple(controls.build_controls(self.trace, self.draft, self._opening))

    def list_settings(self) -> Sequence[Control]:
        """Return the controls that start the run over."""
        return tuple(controls.build_settings(self.trace))

    def name_thing(self, shape: str) -> str:
        """Return the name of a machine, a replica or a task, such as "web/0"."""
        return shape.partition("/")[2]

    def spell_line(self, line: LineRecord) -> str:
        """Return a line in the words of its menu item."""
        return line.text.replace(line.kind, MENU_WORDS.get(line.kind, line.kind), 1)

    def trace_until(self, step: int) -> Trace:
        """Return the run as far as the film has shown it."""
        moment = self._live.moments[step]
        step_count = count_shown_steps(moment)
        script = self.trace.script.rewind_to(moment.time_us, step_count=step_count)
        return replace(self.trace, steps=self.trace.steps[:step_count], script=script)

    def find_consequence(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return the step of the film that shows what has come of an action."""
        if faults[0].kind in SLIDER_KINDS:
            return self._live.count_before(now_us + self._reaction_us) - 1
        line = [line for line in self.trace.script if line.time_us == faults[0].at_us][-1]
        return find_line_consequence(self._live.moments, self._live.count_before(now_us), line)

    @property
    def _live(self) -> LiveFilm:
        return cast("LiveFilm", self.history.done.live)

    @property
    def _reaction_us(self) -> int:
        """The time in which the master measures a new usage, and the scheduler acts on it."""
        return min(1_000 * int(self.trace.parameters.poll_every_ms) + 1_500_000, self.future_us)

    # -- actions -----------------------------------------------------------------------------------

    def handle_event(self, event: Event) -> Document | None:
        """Carry out an event, and return the new film."""
        if event.control in Draft._fields:
            number = FORMS["number"].read(str(event.value or 0))
            self.draft = self.draft._replace(**{event.control: number})
            # A browser keeps its own playhead; a saved page needs the step to start at.
            return replace(self.build_film(), start=None if self.is_watched else self.step)
        if event.control in SETTINGS:
            return self._change_setting(event.control, SETTINGS[event.control](event.value))
        if event.action == "follow":
            return self._follow_task(self.name_thing(event.shape or ""), event.time_us)
        return super().handle_event(event)

    def make_faults(self, event: Event) -> Sequence[Fault]:
        """Return the line that a menu item or a control stands for."""
        return self.read_lines(self._write_line(event), event.time_us)

    def read_lines(self, text: str, now_us: int) -> Sequence[Fault]:
        """Parse lines. Those without a time run just after the moment on screen."""
        return super().read_lines(text, (now_us // ROUND_US + 1) * ROUND_US)

    def add_lines(self, faults: Sequence[Fault], now_us: int) -> Document:
        """Fork the run with an action, and return the film that plays to its consequence."""
        film = super().add_lines(faults, now_us)
        if not self._skips_decisions(faults):
            return film
        rest = find_rest(self._live.moments, cast("int", film.until))
        return replace(film, start=rest, until=rest)

    def _skips_decisions(self, faults: Sequence[Fault]) -> bool:
        """A lab that lends resources answers a new job with the usage. The decisions lie before."""
        # A program acts at the playhead, so moving that would change the time of its next action.
        is_free_to_move = self.is_watched or self.puzzle is not None
        return is_free_to_move and self.trace.parameters.reclamation and faults[0].kind == "submit"

    def choose_end_us(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return how long the run lasts after these lines. A slider has to answer quickly."""
        if any(fault.kind not in SLIDER_KINDS for fault in faults):
            return super().choose_end_us(faults, now_us)
        last_us = max(now_us, *(fault.at_us for fault in faults))
        return max(self.history.done.end_us, last_us + self._reaction_us + self.extension_us)

    def _write_line(self, event: Event) -> str:
        name = self.name_thing(event.shape or "")
        action = event.action or event.control
        match action:
            case "submit":
                return self._write_submission()
            case "kill_master":
                return "crash master"
            case "kill_scheduler":
                is_running = frame_of(self.trace.at(event.time_us)).more.scheduler.works
                return "crash scheduler" if is_running else "restart scheduler"
            case "scorer":
                return f"scorer {quote(str(event.value))}"
            case "margin":
                return f"margin {event.value}%"
            case "usage" if not name and (main_job := self._opening.find_main_job()):
                return f"usage {controls.name_owner(self.trace, main_job.name)} {event.value}%"
            case "usage":
                return controls.write_usage_switch(
                    self.trace, name.rpartition("/")[0], event.time_us
                )
            case "cancel":
                return f"cancel {controls.name_owner(self.trace, name.rpartition('/')[0])}"
        return f"{action} {name}"

    def _write_submission(self) -> str:
        """Return the line that submits the draft under a name that is still free."""
        taken_names = set(self.trace.parameters.jobs)
        jobs = (self.draft.make_job(number, self._opening.template) for number in count(1))
        job = next(job for job in jobs if job.name not in taken_names)
        if self._opening.template is None:
            job = job._replace(usage=job.request)
        return write_job(job)

    def _change_setting(self, name: str, value: object) -> Document:
        call = call_of(self.trace)
        changes = {name: value}
        has_own_estimation = call.keywords["estimation"] not in (
            Estimation(),
            shop_cell.QUICK_ESTIMATION,
        )
        if name == "reclamation" and not has_own_estimation:
            changes["estimation"] = shop_cell.QUICK_ESTIMATION if value else Estimation()
        call = call._replace(simulate=partial(call.simulate, **changes))
        return self.start_over(run_call(call, seed=self.trace.seed))

    def _follow_task(self, task: str, now_us: int) -> Document:
        """Play on until a pending task is placed. If it never is, show why it waits now."""
        live = self._live
        if outcome_steps := find_next_placement(live.moments, task, now_us):
            start, until = outcome_steps
            return replace(self.build_film(), start=start, until=until, plays=True)
        step = self.trace.at(now_us)._replace(kind="follow", time_us=now_us)
        if task not in frame_of(step).queue:
            raise LabActionError(
                f"got the task {task!r}, expected one of those in the pending queue"
            )
        boards = CellBoards(self.trace.parameters, is_live=True)
        stages = list(Decision(boards, frame_of(step), task, [step]).moments(is_slow=True))
        first = live.count_before(now_us + 1)
        live = live.replace_moments(self.trace, first, [*stages, *live.moments[first:]])
        self.history.amend(self.history.done._replace(live=live))
        return replace(self.build_film(), start=first, until=first + len(stages) - 1, plays=True)


@hides_at_first("queue")
@opens("borg.lab")
def lab(*, language: str | None = None, **plan: Any) -> Laboratory:
    """Open the scheduling lab on a shop whose idle resources run batch work. With `seed`, the
    workload is generated, and with `workload` it is your own.
    """
    if plan:
        return Laboratory(Plan.new(**plan), language=language)
    return Laboratory(shop_cell.plan_shop(), language=language, opens_us=shop_cell.OPENS_US)


@takes("language", "job")
def continue_run(run: Trace, *, language: str | None = None, job: object = None) -> Laboratory:
    """Open the lab at the end of a run; this is `Trace.lab`. "Submit the job" submits `job`, a
    `Job`, with the size and the priority of the controls.
    """
    plan = Plan.of_run(run)
    if job is not None:
        plan = plan.with_template(job)
    return Laboratory(plan, language=language, opens_us=run.duration_us)
