"""Find the Pod, the owner, the node or the component that a name stands for, and explain it."""

from collections.abc import Iterable
from functools import partial

from k8sedu.kube.scheduler.views.explainer.history import SchedulerPast
from k8sedu.kube.scheduler.views.explainer.nodes import explain_node
from k8sedu.kube.scheduler.views.explainer.pods import explain_owner, explain_pod
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.stage.explanation import Answer, Question
from k8sedu.workload.views.owners import group_tasks
from k8sedu.workload.views.past import OWNER_KINDS, shorten_answer

COMPONENTS = ("scheduler", "apiserver")


class SchedulerExplainer:
    """Answers `run.explain` for a run of kube-scheduler."""

    def __init__(self, question: Question) -> None:
        past = self._past = SchedulerPast(question)
        parameters = past.run.parameters
        self._newest_pods: dict[str, str] = {task: pod.key for task, pod in parameters.pods.items()}
        """Task → the key of its newest Pod so far."""
        self._keys = list(self._newest_pods.values())
        self._keys += (
            step.detail.pod for kind in ("create", "pop") for step in past.run.where(kind)
        )
        self._keys += (key for keys in past.boards.source.list_ordered_replicas() for key in keys)
        self._newest_pods |= {past.pods.task_of(key): key for key in past.creations}
        self._owners: dict[str, list[str]] = {}
        for task, owner in group_tasks(parameters).items():
            self._owners.setdefault(owner, []).append(self._newest_pods[task])

    def list_names(self) -> Iterable[str]:
        """Return the names of Pods, owners, nodes and components."""
        nodes = self._past.run.parameters.machines
        return *map(shorten_pod_key, self._keys), *self._owners, *nodes, *COMPONENTS

    def explain(self, name: str) -> Answer | None:
        """Return the answer for a name or for `kind/name`."""
        kind, _, bare_name = name.partition("/")
        by_kind = {
            **dict.fromkeys(("pod", "po", "task"), self._explain_pod),
            **dict.fromkeys(("node", "no", "machine"), self._explain_node),
            **dict.fromkeys(OWNER_KINDS, self._explain_owner),
        }
        explain_kind = by_kind.get(kind.lower()) or by_kind.get(kind.lower().removesuffix("s"))
        answer = (
            self._explain_node(name)
            or self._explain_pod(name)
            or self._explain_owner(name)
            or self._explain_component(name.lower().removeprefix("kube-").replace(" ", ""))
            or (explain_kind(bare_name) if explain_kind else None)
        )
        return shorten_answer(answer) if answer else None

    def _explain_node(self, name: str) -> Answer | None:
        return (
            explain_node(self._past, name) if name in self._past.run.parameters.machines else None
        )

    def _explain_pod(self, name: str) -> Answer | None:
        key = _find_key(name, self._keys) or self._newest_pods.get(name)
        return explain_pod(self._past, key) if key else None

    def _explain_owner(self, name: str) -> Answer | None:
        if owner := _find_key(name, self._owners):
            return explain_owner(self._past, owner, self._owners[owner])
        keys = [key for task, key in self._newest_pods.items() if task.rpartition("/")[0] == name]
        return explain_owner(self._past, name, keys) if keys else None

    def _explain_component(self, name: str) -> Answer | None:
        if name not in COMPONENTS:
            return None
        draw = partial(self._past.draw_cluster, self._past.question.step)
        answer = self._past.explain_component(name)
        # A scheduler that is up can do nothing without the API server.
        causes = [*answer.causes, *self._past.explain_control_plane("apiserver")]
        return answer._replace(causes=causes, draw=draw)


def _find_key(name: str, keys: Iterable[str]) -> str | None:
    """Return the key that a name stands for. An unambiguous name needs no namespace."""
    by_name = {shorten_pod_key(key): key for key in keys}
    elsewhere = [key for key in by_name.values() if key.partition("/")[2] == name]
    return by_name.get(shorten_pod_key(name), elsewhere[0] if len(elsewhere) == 1 else None)
