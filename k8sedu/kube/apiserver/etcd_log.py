"""What etcd has done during a cluster's run, in the forms that the pictures of etcd read."""

from bisect import bisect_left
from dataclasses import dataclass, field
from operator import attrgetter

from k8sedu.kube.apiserver.object_history import History, Version
from k8sedu.trace import Frozen, Step, Trace

_TIME = attrgetter("time_us")


@dataclass
class EtcdLog:
    """etcd's activity during a run. The steps have the kinds and details of `etcd.simulate`."""

    events: list[Step] = field(default_factory=list)
    """Elections and faults."""
    applied: dict[str, list[Step]] = field(default_factory=dict)
    """Member → a step for each entry that it has applied."""
    stores: dict[int, Frozen] = field(default_factory=dict)
    """Revision of an observed object → the frame of the store at that revision."""
    writes: dict[str, dict[int, int]] = field(default_factory=dict)
    """Observed key → its revisions → their times."""

    def complete(self, history: History) -> History:
        """Add the writes that no client gets a response for. For example, the API server stores a
        Pod once more just before it deletes the key.
        """
        observed_versions = {version.revision: version for version in history}
        completed = History()
        for revision, time_us in self.writes[history.etcd_key].items():
            previous = completed[-1] if completed else history[0]
            internal_write = Version(
                time_us,
                revision,
                writer="kube-apiserver",
                verb="update",
                object=previous.object,
                is_gone=False,
            )
            completed.append(observed_versions.get(revision, internal_write))
        return completed

    def excerpt(self, *, start_us: int, end_us: int) -> Trace:
        """Return the steps of a period, after the few that explain the state at its start."""
        steps = [step for step in self.events if step.time_us <= end_us]
        for member_steps in self.applied.values():
            # The last entry applied before the period gives the member's initial state.
            first = max(bisect_left(member_steps, start_us, key=_TIME) - 1, 0)
            steps += member_steps[first : bisect_left(member_steps, end_us + 1, key=_TIME)]
        steps.sort(key=attrgetter("index"))
        steps.append(
            Step(index=0, time_us=end_us, kind="end", actor="", detail=Frozen(), frame=None)
        )
        numbered = (step._replace(index=index) for index, step in enumerate(steps))
        return Trace("etcd", 0, Frozen(), tuple(numbered))
