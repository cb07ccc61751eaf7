"""The objects that a lab's editor and sliders copy into the lines that they write.

In a puzzle, such a line becomes a part of the design. It must then copy the objects as a trial has
them, and not those of the reader's own run, which experiments have changed.
"""

from typing import NamedTuple

from k8sedu.kube.api.objects import ApiObject
from k8sedu.kube.lab.manifest_editor import OwnObjects
from k8sedu.kube.lab.plan import SECOND_US, Plan, Runs, parse_line
from k8sedu.kube.lab.session_export import list_used_manifests
from k8sedu.puzzles.designs import Design
from k8sedu.puzzles.puzzle import Puzzle


class OwnState(NamedTuple):
    """The objects that the user has created, and the manifests that the run has used."""

    objects: list[ApiObject]
    applied_texts: list[str]


def read_own_objects(runs: Runs, plan: Plan) -> list[ApiObject]:
    """Return the user's objects at the end of a plan."""
    (observer,) = runs.observe(plan, [OwnObjects])
    return list(observer.latest.values())


def read_own_state(runs: Runs, plan: Plan) -> OwnState:
    """Return the state at the end of a plan."""
    texts = [text for _, text in list_used_manifests(runs.run(plan))]
    return OwnState(read_own_objects(runs, plan), texts)


class DesignRuns:
    """Runs only the design of each plan, on a cluster of its own.

    Args:
        puzzle: says which lines are the design, and when a trial runs them.
        runs: the lab's runs.
        opening: the plan of the puzzle's start.
    """

    def __init__(self, puzzle: Puzzle, runs: Runs, opening: Plan) -> None:
        self._puzzle = puzzle
        self._lab_runs = runs
        self._own_runs = runs.start_another([OwnObjects])
        self._opening = opening
        self._last = (Design(), read_own_state(runs, opening))

    def counts(self, line: str) -> bool:
        """Return whether a line would be a part of the design."""
        return self._puzzle.is_design_line(parse_line(line, 0))

    def read_state(self, plan: Plan) -> OwnState:
        """Return the state that a trial has after the lines of a plan's design."""
        design = self._puzzle.read_design(self._lab_runs.run(plan))
        if design != self._last[0]:
            opening = self._opening
            lines, _ = self._puzzle.schedule_design(design)
            trial_plan = Plan(
                tuple(sorted([*opening.lines, *lines], key=lambda line: line.at_us)),
                opening.files.evolve(**design.files),
                max([opening.end_us, *(line.at_us + SECOND_US for line in lines)]),
            )
            self._last = (design, read_own_state(self._own_runs, trial_plan))
        return self._last[1]
