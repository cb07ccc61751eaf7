"""The cluster that a student was given, with a limit on the length of its run.

A student's input runs in a model, never as a program. At worst, it gives the model too much work,
such as a million replicas. A run stops if it takes more steps than any reasonable answer needs.

Source: `k8sedu.kube.sim`.
Left out: the members of etcd, which are replaced by a store that never fails.
"""

import base64
import gzip
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import accumulate, chain
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.judges.usual_names import (
    USUAL,
    match_at_word_start,
    normalize_names,
    restore_student_names,
)
from k8sedu.kube.api.fields import Value, plain
from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects import (
    CronJob,
    Deployment,
    Job,
    ReplicaSet,
    ReplicationController,
    Service,
)
from k8sedu.kube.apiserver.capacity import Capacity
from k8sedu.kube.kubelet.views.film import film as node_film
from k8sedu.kube.sim import LiveCluster
from k8sedu.kube.sim.brief import BriefRun, FilmedRolloutRun, FilmedRun, RolloutRun
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.kube.sim.settings import Settings
from k8sedu.kube.views.cluster.film import film as kube_film
from k8sedu.kube.views.films import until
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.stage.browser.embedding import page_part
from k8sedu.trace import Frozen, Step, Trace

ANY_SIZE = Capacity(2**31)
"""A judge's cluster accepts any number of replicas, because `run_within_limits` has stricter limits
and tells the student about them.
"""
PODS_MAX = 100
"""Maximum number of Pods that all controllers together may request; a reasonable answer needs a
third as many.
"""
STEPS_MAX = 1_500
"""Maximum number of steps; a reasonable answer needs a third as many."""
OWNERS = (Deployment, ReplicaSet, ReplicationController, Job, CronJob)
"""The kinds of objects that own Pods."""
REPAIR_START_S = 30
"""Time at which the administrator, who was called because of a problem, looks at the cluster."""
BEFORE_S = 3
"""Length of the part of a film before the answer takes effect, in seconds."""
AFTER_S = 3
"""Length of the part of a film after a mistake, in seconds."""
SECOND_US = 1_000_000
TRUNCATED_NAME = re.compile(f"{match_at_word_start(accumulate(USUAL))}(?=…)")
"""Matches the first letters of the usual name in a narrow label, such as the `xa` of `xa…`."""


class TooMuchError(K8sEduError):
    """A run with more Pods or steps than any reasonable answer needs."""


class GivenCluster(NamedTuple):
    """The cluster that a student was given, in a form that can be compared."""

    files: tuple[tuple[str, str], ...]
    lines: tuple[str, ...]
    nodes: int = 3

    @classmethod
    def of(cls, scene: Mapping[str, Any]) -> GivenCluster:
        """Create the cluster from the dict in `given`."""
        return cls(tuple(scene["files"].items()), tuple(scene["lines"]), scene["nodes"])

    def renamed(self, names: Mapping[str, str]) -> GivenCluster | None:
        """Return the cluster with different names, or None if they would change its meaning."""
        texts = normalize_names([*chain(*self.files), *self.lines], names)
        if texts is None:
            return None
        file_texts = texts[: 2 * len(self.files)]  # names and contents alternate
        files = tuple(zip(file_texts[::2], file_texts[1::2], strict=True))
        lines = texts[len(file_texts) :]
        return GivenCluster(files, lines, self.nodes)

    def begin(
        self,
        *,
        seed: int,
        requests_per_s: int = 5,
        is_drawn: bool = True,
        only_rolls_out: bool = False,
        is_complete: bool = True,
    ) -> LiveCluster:
        """Return the cluster at its start. Programs keep responding for three seconds after they
        receive the signal to terminate. A run that is not drawn records less and takes less time,
        especially if it only rolls out versions. Without `is_complete`, a drawn run has only what
        its film shows.
        """
        settings = Settings(
            nodes=self.nodes, etcd_members=0, stop_ms=3_000, requests_per_s=requests_per_s
        )
        cluster_class: type[LiveCluster]
        if not is_drawn:
            cluster_class = RolloutRun if only_rolls_out else BriefRun
        elif is_complete:
            cluster_class = LiveCluster
        else:
            cluster_class = FilmedRolloutRun if only_rolls_out and requests_per_s else FilmedRun
        live = cluster_class(settings, seed=seed, files=dict(self.files), capacity=ANY_SIZE)
        live.cluster.proxies.rewrite = drop_ungraded_fields
        return live


def drop_ungraded_fields(service: Service) -> Service:
    """Return a Service without session affinity and, if it is exposed, without its internal traffic
    policy. Neither has counted in a released assignment, and an upgrade must not change a grade.
    """
    spec = service.spec.evolve(session_affinity="None")
    if spec.external_ips or any(port.node_port for port in spec.ports):
        spec = spec.evolve(internal_traffic_policy="Cluster")
    return service.evolve(spec=spec)


def parse_scenario_lines(lines: Iterable[str]) -> list[Fault]:
    """Return the lines of a scenario in the order in which they happen."""
    return sorted((Fault.parse(line, SYSTEM) for line in lines), key=lambda line: line.at_us)


def command(text: str, at_s: float) -> Fault:
    """Return a command, which must be for kubectl: a student who repairs a cluster cannot change
    how images behave.
    """
    return Fault("command", round(at_s * SECOND_US), Frozen(text=text))


def run_within_limits(live: LiveCluster, until_s: float, lines: Iterable[Fault] = ()) -> None:
    """Run a cluster second by second.

    Raises:
        TooMuchError: the run has too many Pods or steps.
    """
    live.go_on(lines, until_us=live.now_us)
    storage = live.cluster.connect("judge").storage
    owners: list[Any] = [item for kind in OWNERS for item in storage.all(kind)]
    desired_pods = sum(_count_desired_pods(owner.spec) for owner in owners)
    if desired_pods > PODS_MAX:
        english = (
            f"makes a cluster request {desired_pods} Pods, expected an answer that changes little"
        )
        raise TooMuchError(
            Words(english, f"让集群请求 {desired_pods} 个 Pod，应为改动很小的答案").in_()
        )
    until_us = round(until_s * SECOND_US)
    while live.now_us < until_us and not live.is_over:
        live.go_on(until_us=min(live.now_us + SECOND_US, until_us))
        if live.cluster.recording.steps_taken > STEPS_MAX:
            english = (
                f"makes a cluster take more than {STEPS_MAX} steps, expected an answer that changes"
                " little"
            )
            raise TooMuchError(
                Words(english, f"让集群执行了超过 {STEPS_MAX} 步，应为改动很小的答案").in_()
            )


def film(trace: Trace, start_s: int, mistake: Step | None = None) -> str:
    """Return the run of a cluster or a node as an HTML player, opened at the step of a mistake or
    else at this second. Because drawing takes as long as simulating, the film of a cluster begins
    shortly before that second, and ends shortly after the mistake.
    """
    if trace.system == SYSTEM:
        part = until(trace, mistake.time_us + AFTER_S * SECOND_US) if mistake else trace
        document = kube_film(part, since_s=start_s - BEFORE_S)
    else:
        document = node_film(trace)
    # `reached` counts the steps that have happened in a frame.
    start_frames = (
        number
        for number, frame in enumerate(document.frames)
        if frame.time_us >= start_s * SECOND_US
        and (mistake is None or (frame.reached or 0) > mistake.index)
    )
    start = next(start_frames, len(document.frames) - 1)
    # Feedback is read alone, so it needs no version for slides.
    return page_part(replace(document, start=start, lecture=None))


def film_of_student(page: str, names: Mapping[str, str]) -> str:
    """Replace the usual names in a film of a cluster with a student's own. The names are inside the
    film's packed data.
    """

    def repack(match: re.Match[str]) -> str:
        data = gzip.decompress(base64.b64decode(match[1])).decode()
        data = TRUNCATED_NAME.sub(
            lambda start: restore_student_names(USUAL, names)[: len(start[0])], data
        )
        data = restore_student_names(data, names)
        # This runs for every student, so speed matters more than size.
        packed = gzip.compress(data.encode(), compresslevel=4, mtime=0)
        return base64.b64encode(packed).decode()

    return re.sub(r'(?<=class="k8sedu-data">)([^<]+)', repack, page, count=1)


@memoized
def _count_desired_pods(spec: Value) -> int:
    """Return the number of Pods that an object with this spec should have."""
    return sum(_find_replica_counts(plain(spec)))


def _find_replica_counts(value: Any) -> Iterator[int]:
    """Yield every desired number of Pods in a manifest, at any level."""
    if not isinstance(value, dict):
        return
    for name, child in value.items():
        if name in {"replicas", "parallelism"} and isinstance(child, int):
            yield child
        yield from _find_replica_counts(child)


def tell(scene: Mapping[str, Any], *commands: str) -> str:
    """Return what kubectl prints in a given cluster: first the output before you were called, then
    the output of your own commands.

    >>> scene = {"files": {}, "lines": ["at 5s create deployment web --image=web:1"], "nodes": 1}
    >>> print(tell(scene, "get deployments"))
    $ kubectl create deployment web --image=web:1
    deployment.apps/web created
    $ kubectl get deployments
    NAME   READY   UP-TO-DATE   AVAILABLE   AGE
    web    1/1     1            1           25s
    """
    live = GivenCluster.of(scene).begin(seed=0)
    live.go_on(parse_scenario_lines(scene["lines"]), until_us=REPAIR_START_S * SECOND_US)
    live.go_on(
        (command(text, REPAIR_START_S + index) for index, text in enumerate(commands)),
        until_us=(REPAIR_START_S + len(commands)) * SECOND_US,
    )
    lines = []
    for step in live.trace():
        if step.kind == "command":
            lines.append(f"$ kubectl {step.detail.text.removeprefix('kubectl ')}")
        elif step.kind == "answer":
            lines += step.detail.lines
            if step.detail.problem:
                lines.append(step.detail.problem)
    return "\n".join(lines)
