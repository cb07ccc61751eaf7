"""Test what a database finds on its disk after it loses a Pod or a node.

Its highest-numbered Pod writes a word, an event follows, and the next Pod with that name reads the
word. First the Pod is deleted, then the StatefulSet is scaled down and up again, and finally the
Pod's node loses power. An administrator confirms that with a taint, as the Kubernetes documentation
requires.

Source: `k8sedu.kube.sim`; kubernetes.io, "Node Shutdowns", non-graceful.
"""

from collections.abc import Mapping
from dataclasses import replace
from functools import lru_cache
from typing import Any, NamedTuple

from k8sedu.homework.assignment.judging import Judge, choose_translation
from k8sedu.homework.judges.manifests import Manifest, Simulated
from k8sedu.homework.judges.workloads.clusters import (
    SECOND_US,
    GivenCluster,
    TooMuchError,
    parse_scenario_lines,
    run_within_limits,
)
from k8sedu.host.gc_pauses import short_lived
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.yaml.form import to_text
from k8sedu.kube.views.ordinals import ordinals_film
from k8sedu.language import Words
from k8sedu.stage.browser.embedding import page_part
from k8sedu.trace import Step, Trace

MAY_CHANGE = (
    "spec.volumeClaimTemplates",
    "spec.persistentVolumeClaimRetentionPolicy",
    "spec.template.spec.volumes",
    "spec.template.spec.tolerations",
)
BEGIN_S = 30
"""Time at which all Pods are running."""
FILE = "/data/orders"


class Event(NamedTuple):
    """An event that affects a database, and the time at which the next Pod reads the disk, in
    seconds after the last write.
    """

    name: Words
    lines: tuple[str, ...]
    """Commands, each after its time in seconds. `pod`, `node`, `app`, `fewer` and `all` are
    placeholders.
    """
    reads_s: int


EVENTS = {
    "pod": Event(Words("its Pod was deleted", "Pod 被删除"), ("1 delete pod {pod}",), 15),
    "scale": Event(
        Words("it was scaled down and up again", "缩容再扩容"),
        (
            "1 scale statefulset/{app} --replicas={fewer}",
            "10 scale statefulset/{app} --replicas={all}",
        ),
        25,
    ),
    "node": Event(
        Words("its node died", "节点宕机"),
        (
            "1 crash {node}",
            "60 taint nodes {node} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute",
        ),
        90,
    ),
}
"""The events that the database must survive, in chronological order."""


class Database(NamedTuple):
    """A cluster with a database."""

    given: GivenCluster
    app: str
    replicas: int


@lru_cache(maxsize=16)  # several judges check the same manifest
@short_lived()
def simulate_database(text: str, database: Database) -> Trace | str:
    """Simulate a database through all events, or return a message if the cluster cannot run the
    database.
    """
    live = database.given.begin(seed=0, requests_per_s=0)
    pod = f"{database.app}-{database.replicas - 1}"
    live.files["database.yaml"] = text
    now_s = BEGIN_S
    try:
        run_within_limits(
            live,
            now_s,
            parse_scenario_lines([*database.given.lines, "at 1s apply -f database.yaml"]),
        )
        for name, event in EVENTS.items():
            pod_frame = live.cluster.recording.frame().pods.get(f"default/{pod}")
            placeholders = {
                "pod": pod,
                "node": pod_frame.node if pod_frame else "",
                "app": database.app,
                "fewer": database.replicas - 1,
                "all": database.replicas,
            }
            disruptions = (
                line.format(**placeholders).split(" ", 1)
                for line in event.lines
                if placeholders["node"] or "{node}" not in line
            )
            write_command = f"exec {pod} -- sh -c 'echo {name} > {FILE}'"
            read_command = f"exec {pod} -- cat {FILE}"
            lines = [
                (0, write_command),
                *((int(after_s), line) for after_s, line in disruptions),
                (event.reads_s, read_command),
            ]
            run_within_limits(
                live,
                now_s + event.reads_s + 1,
                parse_scenario_lines(f"at {now_s + after_s}s {line}" for after_s, line in lines),
            )
            now_s += event.reads_s + 1
    except TooMuchError as error:
        return str(error)
    return live.trace()


def read_data_after(event: str, trace: Trace) -> str:
    """Return what the database read after an event, or kubectl's error message."""
    steps = _select_event_steps(event, trace)
    if not steps:
        return ""
    answer = steps[-1].detail
    return str(" ".join(answer.lines) or answer.problem.partition("\n")[0])


def _select_event_steps(event: str, trace: Trace) -> list[Step]:
    """Return the steps from the write before an event to the result of the read after it."""
    names = list(EVENTS)
    events_so_far = names[: names.index(event) + 1]
    # Each event ends one second after its read.
    read_s = BEGIN_S - 1 + sum(EVENTS[name].reads_s + 1 for name in events_so_far)
    answers = (step.index for step in trace.where("answer") if step.time_us >= read_s * SECOND_US)
    since_us = (read_s - EVENTS[event].reads_s) * SECOND_US
    return [step for step in trace[: next(answers, -1) + 1] if step.time_us >= since_us]


def _simulate_answer(scene: Mapping[str, Any], stateful_set: ApiObject) -> Trace | str:
    return simulate_database(
        to_text(plain(stateful_set)),
        Database(GivenCluster.of(scene), scene["app"], scene["replicas"]),
    )


def _draw_event(event: str, trace: Trace | str) -> str:
    """Open the film where the PVC is deleted, or else where the Pod cannot read its data."""
    if isinstance(trace, str) or not (steps := _select_event_steps(event, trace)):
        return ""
    film = ordinals_film(trace, start_s=BEGIN_S)
    during = [
        number
        for number, frame in enumerate(film.frames)
        if steps[0].time_us <= frame.time_us <= steps[-1].time_us
    ]
    deletions = (
        index for index in during if film.frames[index].kind == "delete PersistentVolumeClaim"
    )
    return page_part(replace(film, start=next(deletions, during[-1])))


def mends(scene: Mapping[str, Any]) -> Judge:
    """Return a judge that checks whether the manifest differs from the given one only in disks and
    tolerations.
    """
    return Manifest(scene["manifest"], MAY_CHANGE)


def keeps(scene: Mapping[str, Any], event: str) -> Judge:
    """Return a judge that checks whether the database finds its data after this event (`pod`,
    `scale` or `node`).
    """

    def find_fault(stateful_set: ApiObject) -> str:
        trace = _simulate_answer(scene, stateful_set)
        output = trace if isinstance(trace, str) else read_data_after(event, trace)
        if output == event:  # the Pod wrote the name of the event to its disk
            return ""
        name = EVENTS[event].name
        return choose_translation(
            f"does not find its data after {name.en}: {output}",
            f"在{name.zh}之后找不到数据：{output}",
        )

    return Simulated(
        scene["manifest"],
        MAY_CHANGE,
        find_fault,
        lambda stateful_set: _draw_event(event, _simulate_answer(scene, stateful_set)),
    )
