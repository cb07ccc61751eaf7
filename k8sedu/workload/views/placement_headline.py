"""The title of a chart of placements: the most important thing that happened in its period."""

from collections.abc import Iterable, Sequence

from k8sedu.language import Words, inflect, plural, say
from k8sedu.stage.scenes.axis import duration
from k8sedu.trace import Trace
from k8sedu.workload.placements import Placement, find_outages


def find_headline(
    run: Trace, placements: Sequence[Placement], *, start_ms: float, end_ms: float
) -> Words:
    """Name a failure, a preemption, an eviction or a wait, in this order of importance."""
    period = _Period(run, placements, start_ms, end_ms)
    headline = (
        period.describe_failure()
        or period.describe_preemption()
        or period.describe_eviction()
        or period.describe_queue()
    )
    # In Chinese, Latin words are padded with spaces, and one may end the headline.
    return Words(headline.en, headline.zh.strip())


class _Period:
    """The placements that reach into a period. What happens after its end does not count."""

    def __init__(
        self, run: Trace, placements: Sequence[Placement], start_ms: float, end_ms: float
    ) -> None:
        self.run = run
        self.end_ms = end_ms
        self.noun = (
            Words("Pod", " Pod ") if run.system == "kube.scheduler" else Words("task", "任务")
        )
        self.all = [
            placement
            for placement in placements
            if placement.queued_ms <= end_ms
            and (placement.end_ms is None or placement.end_ms >= start_ms)
        ]
        self.placed = [placement for placement in self.all if self._is_past(placement.start_ms)]
        self.ended = [placement for placement in self.placed if self._is_past(placement.end_ms)]

    def _is_past(self, time_ms: float | None) -> bool:
        return time_ms is not None and time_ms <= self.end_ms

    def _format_count(self, count: int) -> Words:
        return Words(plural(count, self.noun.en), f"{count} 个{self.noun.zh}")

    def describe_failure(self) -> Words | None:
        """Say what became of the tasks of the first machine whose failure had an effect."""
        for fault, repair in find_outages(self.run):
            if not self._is_past(fault.time_ms):
                break
            repair_ms = repair.time_ms if repair and self._is_past(repair.time_ms) else None
            on_machine = [
                placement for placement in self.placed if placement.machine == fault.actor
            ]
            lost = [
                placement
                for placement in on_machine
                if placement.outcome in {"lost", "evicted"}
                and fault.time_ms <= (placement.end_ms or 0) <= (repair_ms or self.end_ms)
            ]
            remaining = sum(not self._is_past(placement.end_ms) for placement in on_machine)
            if lost:
                fate = self._describe_replacement(lost, fault.time_ms)
            elif remaining and repair_ms is None:
                fate = say(
                    "{n} {be} still assigned to it",
                    "{n}仍分配在它上面",
                    n=self._format_count(remaining),
                    be=inflect(remaining, "is", "are"),
                )
            else:
                continue
            verb = (
                Words("crashes", "崩溃") if "crash" in fault.kind else Words("is cut off", "失联")
            )
            return say(
                "{m} {verb}; {fate}",
                "{m} {verb}；{fate}",
                m=fault.actor,
                verb=verb,
                fate=fate,
            )
        return None

    def _describe_replacement(
        self, removed: Sequence[Placement], since_ms: float | None = None
    ) -> Words:
        """Say whether, and how soon, the removed tasks were placed again.

        The delay counts from `since_ms`, the time of a failure. Without one, it counts from when a
        task ended or its replacement was queued, whichever came first.
        """
        delays_ms = []
        for old in removed:
            later = (
                placement
                for placement in self.placed
                if placement.task == old.task and placement.queued_ms > old.queued_ms
            )
            if new := next(later, None):
                from_ms = min(old.end_ms or 0, new.queued_ms) if since_ms is None else since_ms
                delays_ms.append((new.start_ms or 0) - from_ms)
        if missing := len(removed) - len(delays_ms):
            return say(
                "{n} {be} not placed again",
                "{n}没有被重新放置",
                n=self._format_count(missing),
                be=inflect(missing, "is", "are"),
            )
        return say(
            "{n} {be} placed again within {time}",
            "{n}在 {time} 内被重新放置",
            n=self._format_count(len(removed)),
            be=inflect(len(removed), "is", "are"),
            time=duration(max(delays_ms) * 1000),
        )

    def describe_preemption(self) -> Words | None:
        """Say which job has taken the place of which."""
        victims = [placement for placement in self.ended if placement.outcome == "preempted"]
        if not victims:
            return None
        # `preempted_by` is a task, such as "web/0". The headline names its job.
        preemptor = _find_common_name(
            (placement.preempted_by or "").rpartition("/")[0] for placement in victims
        )
        subject = preemptor or Words("Work of a higher priority", "更高优先级的作业")
        return say(
            "{who} preempts {n}", "{who} 抢占了 {n}", who=subject, n=self._name_tasks(victims)
        )

    def describe_eviction(self) -> Words | None:
        """Say what became of the tasks that a drain or a taint has evicted."""
        evicted = [placement for placement in self.ended if placement.outcome == "evicted"]
        if not evicted:
            return None
        fate = self._describe_replacement(evicted)
        return say(
            "After {evictions}, {fate}",
            "{k} 次驱逐之后，{fate}",
            evictions=plural(len(evicted), "eviction"),
            k=len(evicted),
            fate=fate,
        )

    def describe_queue(self) -> Words:
        """Say what is still pending, or else how long the longest wait was."""
        pending = [
            placement
            for placement in self.all
            if not (self._is_past(placement.start_ms) or self._is_past(placement.end_ms))
        ]
        if pending:
            return say(
                "{n} {be} still pending after {time}",
                "{n}等待 {time} 后仍未被放置",
                n=self._name_tasks(pending),
                be=inflect(len(pending), "is", "are"),
                time=duration(
                    (self.end_ms - max(placement.queued_ms for placement in pending)) * 1000
                ),
            )
        if not self.placed:
            return Words("Nothing is placed in this period", "这段时间没有放置任何任务")
        longest_ms = max(
            (placement.start_ms or 0) - placement.queued_ms for placement in self.placed
        )
        count = len({placement.task for placement in self.placed})
        return say(
            "{n} {be} placed; the longest wait is {time}",
            "{n}已放置；最长等待 {time}",
            n=self._format_count(count),
            be=inflect(count, "is", "are"),
            time=duration(longest_ms * 1000),
        )

    def _name_tasks(self, placements: Sequence[Placement]) -> Words:
        """Return "3 tasks of web"; "3 tasks" for several jobs; or "web" for a job of one task."""
        count = self._format_count(len({placement.task for placement in placements}))
        job = _find_common_name(placement.job for placement in placements)
        if job and self.run.parameters.jobs[placements[0].job].tasks == 1:
            return Words(job, f"{job} ")
        return say("{n} of {job}", "{job} 的 {n}", n=count, job=job) if job else count


def _find_common_name(names: Iterable[str]) -> str:
    """Return the name if all are the same, and otherwise an empty string."""
    first, *others = set(names)
    return "" if others else first
