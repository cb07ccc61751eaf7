"""Raft's explainer of servers, with what only etcd has: the links of clients."""

from collections.abc import Iterable

from k8sedu.etcd.views.client_faults import describe_client_cut
from k8sedu.language import Words, say
from k8sedu.raft.views.explain.servers import Servers
from k8sedu.stage.explanation import Entry
from k8sedu.trace import Step


class EtcdServers(Servers):
    """The members of a cluster as Raft servers, at the moment of a question."""

    def describe_steps(self, steps: Iterable[Step]) -> list[Entry]:
        """Return Raft's captions, except where they speak of the wrong quorum."""
        entries = []
        for entry in super().describe_steps(steps):
            cut = None if entry.step is None else self._describe_cut(self.question.run[entry.step])
            entries.append(entry._replace(text=cut or entry.text))
        return entries

    def _describe_cut(self, step: Step) -> Words | None:
        """A cut of clients affects no quorum. After force_new_cluster, each side can have one."""
        if step.kind != "partition" or "groups" not in step.detail:
            return None
        if text := describe_client_cut(step):
            return text
        if not any(force < step for force in self.question.list_steps("force_new_cluster")):
            return None
        sides = " | ".join(" ".join(group) for group in step.detail["groups"])
        return say("The network splits: {sides}.", "网络分裂：{sides}。", sides=sides)
