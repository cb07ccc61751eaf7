"""Find the task, job, machine or replica that a name stands for, and explain it."""

from collections.abc import Iterable

from k8sedu.borg.master.borgmaster import MASTER, MASTERS, SCHEDULER
from k8sedu.borg.views.explainer.history import BorgPast
from k8sedu.borg.views.explainer.jobs import LEADING_CAUSES, explain_job
from k8sedu.borg.views.explainer.machines import explain_machine
from k8sedu.borg.views.explainer.replicas import explain_master, explain_replica, explain_scheduler
from k8sedu.stage.explanation import Answer, Entry, Question
from k8sedu.workload.placements import group_jobs
from k8sedu.workload.views.past import OWNER_KINDS, shorten_answer


class BorgExplainer:
    """Answers `run.explain` for a run of Borg."""

    def __init__(self, question: Question) -> None:
        self._past = BorgPast(question)
        parameters = question.run.parameters
        self._tasks: dict[str, list[str]] = {}
        """The name of a task, a job or an owner → its tasks."""
        for job, owner in group_jobs(parameters).items():
            for number in range(parameters.jobs[job].tasks):
                task = f"{job}/{number}"
                for name in dict.fromkeys((task, job, owner)):
                    self._tasks.setdefault(name, []).append(task)

    def list_names(self) -> Iterable[str]:
        """Return the names of tasks, jobs, machines and replicas."""
        frame = self._past.frame
        return *self._tasks, *frame.machines, *frame.more.replicas, MASTER, SCHEDULER

    def explain(self, name: str) -> Answer | None:
        """Return the answer for a name or for `kind/name`."""
        kind, _, bare_name = name.partition("/")
        by_kind = {
            **dict.fromkeys(("task", "pod", *OWNER_KINDS), self._explain_tasks),
            **dict.fromkeys(("machine", "node"), self._explain_machine),
            "replica": self._explain_control_plane,
        }
        explain_kind = by_kind.get(kind.lower()) or by_kind.get(kind.lower().removesuffix("s"))
        answer = (
            self._explain_machine(name)
            or self._explain_tasks(name)
            or self._explain_control_plane(name.lower())
            or (explain_kind(bare_name) if explain_kind else None)
        )
        return shorten_answer(self._favor_lines(answer)) if answer else None

    def _favor_lines(self, answer: Answer) -> Answer:
        """Move one entry of each script line forward, so that a long answer omits no fault."""
        script = self._past.question.script
        causes = list(answer.causes)
        by_line: dict[object, Entry] = {}
        for entry in causes:
            line = entry.line or (None if entry.step is None else script.find_line(entry.step))
            if line:
                by_line.setdefault(line, entry)
        return answer._replace(causes=[*causes[:LEADING_CAUSES], *by_line.values(), *causes])

    def _explain_machine(self, name: str) -> Answer | None:
        return explain_machine(self._past, name) if name in self._past.frame.machines else None

    def _explain_tasks(self, name: str) -> Answer | None:
        return explain_job(self._past, name, self._tasks[name]) if name in self._tasks else None

    def _explain_control_plane(self, name: str) -> Answer | None:
        past = self._past
        if name in {MASTER, MASTERS, "borgmaster", "leader"}:
            return explain_master(past)
        if name == SCHEDULER:
            return explain_scheduler(past)
        return explain_replica(past, name) if name in past.frame.more.replicas else None
