"""Checkpoints: a snapshot of the cell's state and all later changes.

The same file has three uses. A replica reads it when it restarts. When you debug, you replay the
changes one by one and see the cell at any earlier point. And for capacity planning, `fauxmaster`
uses it to answer *what if* questions.

Source: Verma et al., EuroSys 2015, section 3.1.
Left out: several checkpoints in one file.
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.borg.master.borgmaster import CellState, encode_change, job_as_json
from k8sedu.errors import K8sEduError
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.workload.jobs import Job, Machine
from k8sedu.workload.resources import NAMES, Resources


class CheckpointError(K8sEduError, ValueError):
    """Raised for a trace that cannot be converted to a checkpoint."""


class Checkpoint(NamedTuple):
    """The state of a cell at one point (`CellState.dump`) and the log lines after it."""

    snapshot: str
    changes: tuple[str, ...]

    @classmethod
    def of(cls, trace: Trace, *, at_ms: float | None = None) -> Checkpoint:
        """Return the checkpoint of a run at a given time, or at its end: the empty cell and all
        committed changes.

        Raises:
            CheckpointError: the trace is not a Borg run.
        """
        if trace.system != "borg":
            raise CheckpointError(
                f"got a trace of {trace.system!r}, expected a trace from borg.simulate"
            )
        parameters = trace.parameters
        machines = [
            Machine(name, _read_resources(machine.capacity), Frozen(machine.attributes))
            for name, machine in parameters.machines.items()
        ]
        initial_state = CellState(
            machines,
            overcommit=parameters.reclamation,
            avoids_crashed_pairs=parameters.avoid_crashed_pairs,
        )
        steps = (step for step in trace if at_ms is None or step.time_ms <= at_ms)
        return cls(initial_state.dump(), tuple(_to_log_lines(steps, parameters)))

    def replay(self, count: int | None = None) -> CellState:
        """Return the state after `count` changes; by default, after all. O(state + changes).

        >>> from k8sedu.borg.master.borgmaster import encode_change
        >>> Checkpoint(CellState([]).dump(), (encode_change("finish", tasks=[]),)).replay().changes
        1
        """
        state = CellState([])
        state.load(self.snapshot)
        for line in self.changes[:count]:
            state.apply(line)
        return state


def _to_log_lines(steps: Iterator[Step], parameters: Frozen) -> Iterator[str]:
    """Yield the log lines that correspond to the steps of a run."""
    victims = list[str]()
    for step in steps:
        detail = step.detail
        if step.kind == "submit":
            yield encode_change(
                "submit", job=job_as_json(_read_job(detail.job, parameters.jobs[detail.job]))
            )
        elif step.kind == "preempt":
            victims.append(detail.task)
        elif step.kind == "place":
            yield encode_change("place", task=detail.task, machine=detail.machine, victims=victims)
            victims = []
        elif step.kind == "finish":
            yield encode_change("finish", tasks=[detail.task], machine=detail.machine)
        elif step.kind == "fail":
            yield encode_change("fail", **detail)
        elif step.kind == "delete":
            yield encode_change("cancel", jobs=[detail.task.rpartition("/")[0]])
        elif step.kind == "lost":
            yield encode_change("lost", tasks=[detail.task], machine=detail.machine)
        elif step.kind in {"machine_down", "machine_up"}:
            yield encode_change(step.kind.removeprefix("machine_"), machine=step.actor)


def _read_job(name: str, fields: Frozen) -> Job:
    return Job(
        name,
        fields.user,
        request=_read_resources(fields.request),
        tasks=fields.tasks,
        priority=fields.priority,
        arrival_ms=fields.arrival_ms,
        duration_ms=fields.duration_ms,
        constraints=Frozen(fields.get("constraints", {})),
    )


def _read_resources(amounts: Frozen) -> Resources:
    return Resources(*(amounts.get(name, 0) for name in NAMES))
