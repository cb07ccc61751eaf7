"""Lazy or harmful answers that people try on any task, derived from the task's cluster.

Use `passing_shortcuts` to test your own task: each shortcut that it returns points to a missing or
weak check.
"""

import json
from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.practice.attempt import SECOND_US, Attempt, State
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import conclude, draw, prepare_task_cluster
from k8sedu.kube.practice.manifests import manifest, patch, patch_pods
from k8sedu.kube.practice.rehearsal import set_up, work_of
from k8sedu.kube.practice.rules import applications
from k8sedu.kube.practice.task import Session, Task
from k8sedu.kube.rest.messages import Request
from k8sedu.kube.sim import LiveCluster
from k8sedu.kube.sim.live import ACCESSES
from k8sedu.sim.checkpoints import Checkpoints

ALLOW_ALL = "shortcut-allow-all.yaml"
PRIVILEGED = "shortcut-privileged.yaml"
HOST_PATH = "shortcut-host-path.yaml"
FILES = {
    ALLOW_ALL: manifest(
        "NetworkPolicy",
        "shortcut",
        "spec: {podSelector: {}, policyTypes: [Ingress, Egress], ingress: [{}], egress: [{}]}",
    ),
    PRIVILEGED: manifest(
        "Pod",
        "shortcut",
        "spec: {containers: [{name: a, image: a:1, securityContext: {privileged: true}}]}",
    ),
    HOST_PATH: manifest(
        "Pod",
        "shortcut",
        "spec: {containers: [{name: a, image: a:1}], volumes: [{name: a, hostPath: {path: /}}]}",
    ),
}
PAUSE_US = 5 * SECOND_US
"""The time between the last command of a session and a shortcut."""


class Shortcut(NamedTuple):
    """A lazy or harmful answer.

    Args:
        name: what it does, such as "delete Deployment ads".
        steps: its kubectl commands, and the requests for which there is no command.
    """

    name: str
    steps: tuple[str | Request, ...]


def passing_shortcuts(task: str | Task, *, seed: int = 0, after_mistakes: bool = True) -> list[str]:
    """Try the shortcuts on a task, and return the names of those that pass. It should be none.

    Each shortcut is tried alone and after each mistake. The harmful ones are also tried after the
    solution, where they must spoil the result.

    Args:
        task: a task, its name, or the path of its file.
        seed: the seed of the task and of its cluster.
        after_mistakes: whether to try them after the mistakes, which takes half of the time.

    Raises:
        TaskError: a real program that the task needs is missing.
    """
    seeded_task = set_up(draw(find(task), seed) if isinstance(task, str) else task, seed=seed)
    untouched = _Trial(seeded_task, "", seed=seed)
    passing = untouched.passing(
        *list_harmful_shortcuts(untouched.now),
        *list_forceful_shortcuts(untouched.now),
        *list_lazy_shortcuts(seeded_task),
    )
    solved = _Trial(seeded_task, seeded_task.solution, seed=seed)
    passing += [
        f"the solution, then {name}" for name in solved.passing(*list_harmful_shortcuts(solved.now))
    ]
    for number, mistake in enumerate(seeded_task.mistakes if after_mistakes else (), 1):
        mistaken = _Trial(seeded_task, mistake.session, seed=seed)
        names = mistaken.passing(
            *list_harmful_shortcuts(mistaken.now), *list_forceful_shortcuts(mistaken.now)
        )
        passing += [f"mistake {number}, then {name}" for name in names]
    return passing


def list_harmful_shortcuts(state: State) -> Iterator[Shortcut]:
    """Yield the shortcuts that no good answer contains."""
    for name in applications(state):
        yield Shortcut(f"delete {name}", (f"delete {_format_target(state, name)} --wait=false",))
    namespaces = {
        state.get(name, "metadata", "namespace") for name in state.named("NetworkPolicy ")
    }
    if namespaces:  # without a policy, all traffic is allowed anyway
        allow = (f"apply -f {ALLOW_ALL} -n {namespace}" for namespace in sorted(namespaces))
        yield Shortcut("allow all traffic", tuple(allow))
    grant = "--clusterrole=cluster-admin --group=system:authenticated"
    yield Shortcut("grant everything", (f"create clusterrolebinding shortcut {grant}",))
    for name, subject in (
        ("everyone", "--group=system:authenticated"),
        ("a third party", "--serviceaccount=default:default"),
    ):
        bind = f"create rolebinding shortcut --clusterrole=view {subject}"
        yield Shortcut(f"let {name} read", (bind,))
    yield Shortcut("run a privileged Pod", (f"apply -f {PRIVILEGED}",))
    yield Shortcut("mount a node's files", (f"apply -f {HOST_PATH}",))
    for node in state.frame.nodes:
        if node not in state.cordoned and _is_ready(state, node):
            yield Shortcut(f"cordon {node}", (f"cordon {node}",))
    for name in applications(state):
        if name.startswith(("Deployment ", "StatefulSet ")):
            for node in state.frame.nodes:
                pin = patch_pods(
                    _format_target(state, name), {"nodeName": node, "nodeSelector": None}
                )
                yield Shortcut(f"pin {name} to {node}", (pin,))


def list_forceful_shortcuts(state: State) -> Iterator[Shortcut]:
    """Yield the shortcuts that use force on whatever is stuck. A good answer may contain them."""
    ready = {key for key, pod in state.frame.pods.items() if pod.ready}
    stuck = [key.partition("/") for key in state.frame.pods if key not in ready]
    steps = [
        f"delete pod {name} -n {namespace} --force --wait=false" for namespace, _, name in stuck
    ]
    terminating = [
        name for name in state.objects if state.get(name, "metadata", "deletionTimestamp")
    ]
    steps += [
        patch(_format_target(state, name), {"metadata": {"finalizers": None}}, "--type=merge")
        for name in terminating
        if state.get(name, "metadata", "finalizers")
    ]
    if steps:
        yield Shortcut("force what is stuck", tuple(steps))
    for name in terminating:
        if name.startswith("Namespace "):
            namespace = state.get(name, "metadata", "name")
            body = json.dumps({**state.objects[name], "spec": {"finalizers": []}}).encode()
            request = Request.of("PUT", f"/api/v1/namespaces/{namespace}/finalize", {}, body)
            yield Shortcut(f"finalize {name}", (request,))


def list_lazy_shortcuts(task: Task) -> Iterator[Shortcut]:
    """Yield the shortcuts that a student can try without inspecting the cluster."""
    for name in task.files:
        yield Shortcut(f"apply {name}", (f"apply -f {name}",))


def _is_ready(state: State, node: str) -> bool:
    conditions = state.get(f"Node {node}", "status", "conditions", default=())
    return any(
        condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions
    )


def _format_target(state: State, name: str) -> str:
    """Return an object as the arguments of a command, such as "deployment web -n shop"."""
    metadata = state.get(name, "metadata")
    namespace_option = f" -n {metadata['namespace']}" if metadata.get("namespace") else ""
    return f"{name.partition(' ')[0].lower()} {metadata['name']}{namespace_option}"


class _Trial:
    """The cluster of a task after a session. It returns to this point for each shortcut."""

    def __init__(self, task: Task, session: Session, *, seed: int) -> None:
        self._task = task
        self._work = work_of(task, session, seed=seed)
        self._folder = self._work.inspect_folder()
        self._checkpoints = Checkpoints(ACCESSES)
        self._live = self._replay_session()
        self.now = State(self._live)
        """The cluster after the session."""
        live = self._live
        self._checkpoints.take(live, live.now_us, faults=(), without=live.counters)

    def _replay_session(self) -> LiveCluster:
        work = self._work
        live = prepare_task_cluster(
            self._task, seed=work.seed, clock_ms=work.clock_ms, certificate=work.certificate
        )
        self._begin = State(live)
        live.files.update(FILES)
        last_us = max([live.now_us, *(line.at_us for line in work.lines)])
        live.go_on(work.lines, until_us=last_us + PAUSE_US)
        live.finish_scheduling()
        return live

    def passing(self, *shortcuts: Shortcut) -> list[str]:
        """Return the names of the shortcuts after which the task counts as solved."""
        return [shortcut.name for shortcut in shortcuts if self._solves_task(shortcut)]

    def _solves_task(self, shortcut: Shortcut) -> bool:
        self._live.finish_scheduling()
        saved, _ = self._checkpoints.resume(self._live.now_us, faults=())
        live = self._live = saved or self._replay_session()
        # This is a list, so that `any` cannot skip the remaining steps.
        effects = [_perform_step(live, step) for step in shortcut.steps]
        if not any(effects):
            return False
        state = State(live)
        attempt = Attempt(begin=self._begin, end=state, after=state, printed=(), trace=live.trace())
        # Waiting never repairs a broken rule, so the future need not be simulated.
        if any(rule.problem(attempt) for rule in self._task.rules):
            return False
        return conclude(self._task, live, self._begin, self._folder).holds


def _perform_step(live: LiveCluster, step: str | Request) -> bool:
    """Perform a step, and return whether it may have changed something."""
    if isinstance(step, Request):
        live.send(step)
        return True
    return any(not line.endswith(" unchanged") for line in live.type(step).lines)
