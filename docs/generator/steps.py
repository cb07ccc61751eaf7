"""The reference of the kinds of steps, with the fields and a caption of each from sample runs."""

import warnings
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from generator.faults import sample_line
from generator.markdown import prose, spans, table
from k8sedu import borg, docker, etcd, kube, mesos, protocol, raft, swarm
from k8sedu.borg.views import captions as borg_captions
from k8sedu.docker.views import captions as docker_captions
from k8sedu.errors import K8sEduError, ViolationWarning
from k8sedu.etcd.views.member import captions as member_captions
from k8sedu.etcd.views.trees import captions as story_captions
from k8sedu.kube import apiserver, kubelet, proxy, scheduler
from k8sedu.kube.proxy.views.runs import film as proxy_captions
from k8sedu.kube.scheduler.views import run_words
from k8sedu.language import Words
from k8sedu.protocol.examples import bully
from k8sedu.protocol.views import captions as protocol_captions
from k8sedu.protocol.views.story import Row
from k8sedu.raft.views.election.events import events
from k8sedu.sim.kinds import Kind
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.swarm.views import captions as swarm_captions
from k8sedu.trace import Step, Trace
from k8sedu.trace.step_kinds import KINDS

RARE = """\
## Rarer kinds

`Trace.where` also knows these kinds, which the sample runs do not contain. Most need a particular
fault, setting or lab. A run of etcd can also contain Raft's kinds.
"""
MACHINE_FAILS = ("at 2s crash m1", "at 4s restart m1")


def _scenarios(package: Any, *names: str) -> Iterator[Trace]:
    """Yield the runs of these scenarios that come with a system."""
    for name in names:
        yield package.run_scenario(Path(package.__file__).parent / "scenarios" / f"{name}.scenario")


def _raft() -> Iterator[Trace]:
    faults = [
        "at 400 transfer n2",
        "at 500 pause n3 until 550",
        "at 600 partition n2 | n1 n3 until 1100",
        "at 1200 loss 0.2",
        "at 1200 duplication 0.2",
    ]
    config = raft.Config(pre_vote=True)
    yield from _scenarios(raft, "log-repair", "membership", "snapshot", "split-vote")
    yield raft.simulate(size=3, duration_ms=1_400, clients=1, config=config, faults=faults)
    faults = [
        "at 20 timeout n1",
        "at 0 unsafe_disk n2 loses 1",
        "at 100 slow_disk n3 takes 20",
        "at 100 duplication 0.5",
        "at 100 drop_next heartbeat from n1 to n2",
        "at 200 request x=1",
        "at 300 crash n2",
    ]
    yield raft.simulate(size=3, duration_ms=500, faults=faults)


def _protocol() -> Iterator[Trace]:
    faults = ["at 400 crash n4", "at 700 restart n4", "at 800 partition n1 until 900"]
    yield protocol.simulate("bully", duration_ms=1_000, faults=faults)
    with warnings.catch_warnings(action="ignore", category=ViolationWarning):
        split = protocol.simulate(bully.system(exclusive=True), faults="at 0 partition n4")
    yield split


def _etcd() -> Iterator[Trace]:
    faults = ["at 2500 crash n1", "at 3000 crash c1", "at 4000 restart n1"]
    clients = etcd.Clients(writers=1, watchers=1, keepers=1, ttl_s=2)
    yield etcd.simulate(seed=7, duration_ms=5_000, clients=clients, faults=faults)
    yield from _scenarios(etcd, "lease-expiry-and-keepalive", "optimistic-concurrency")
    commands = [
        "put a 1",
        "put a 2",
        "get a",
        "get b",
        "txn if mod a = 3 then delete a",
        "compact 3",
    ]
    yield etcd.run_commands(commands)


def _kube() -> Iterator[Trace]:
    commands = [
        "at 0s image web:2 crashes after 2s",
        "at 0s create deployment web --image=web:1 --replicas=2",
        "at 1s expose deployment web --port=80",
        "at 3s requests to web: 5/s",
        "at 5s set image deployment/web web=web:2",
    ]
    yield kube.simulate(commands=commands, faults=["at 12s crash node-2"], duration_s=80)
    yield kube.simulate(commands=[*commands[1:3], "at 3s customers to web: 5/s"], duration_s=5)


def _kubelet() -> Iterator[Trace]:
    story = kubelet.story
    yield kubelet.simulate(
        story.PODS, story.BEHAVIOR, faults=story.LINES, memory=story.MEMORY, duration_s=66
    )
    # On its own, `mend` would have no effect.
    yield kubelet.simulate(story.PODS, faults="at 5s break app liveness until 6s", duration_s=7)


def _scheduler() -> Iterator[Trace]:
    yield from _scenarios(scheduler, "preemption", "node-failure", "gates", "conflict", "backoff")


def _proxy() -> Iterator[Trace]:
    plan = [
        "at 300 unready web-3",
        "at 600 kill web-1",
        "at 900 start web-4",
        "at 1200 delete web-2",
    ]
    yield proxy.simulate(plan, keep_open=3)
    yield proxy.simulate("customers to web: 5/s", duration="2s")


def _apiserver() -> Iterator[Trace]:
    ann = "ann create web replicas=3, ben list, ben watch, ben read web, ben away"
    later = "ann set web replicas=4, ben set web replicas=9, ben back, ann patch web replicas=5"
    end = "bookmark, ben away, ann delete web, compact, ben back, ben read web"
    yield apiserver.tell(f"{ann}, {later}, {end}".split(", "))


def _docker() -> Iterator[Trace]:
    yield docker.simulate()
    commands = ["docker run -d --restart always -p 80:80 --name web nginx"]
    commands += ["docker run -d -p 80:80 nginx", "docker stop web", "docker start web"]
    faults = ["at 5s crash web", "at 6s crash host", "at 7s restart host"]
    yield docker.simulate(commands, faults=faults, duration_ms=8_000)


def _borg() -> Iterator[Trace]:
    workload = borg.small_cell.workload(web_priority=200)
    # m1 stays down until the master notices, so that `machine_down` is about a real crash.
    yield borg.simulate(workload, faults="at 2s crash m1 until 8s", duration_ms=9_000, frames=False)
    faults = [*MACHINE_FAILS, "at 3s pause m2 until 9s", "at 10s crash master"]
    faults += ["at 11s crash scheduler", "at 12s restart scheduler", "at 13s restart b1"]
    yield borg.simulate(workload, faults=faults, duration_ms=20_000, frames=False)


def _mesos() -> Iterator[Trace]:
    faults = [*MACHINE_FAILS, "at 5s crash master"]
    yield mesos.simulate(seed=5, faults=faults, duration_ms=15_000, frames=False)


def _swarm() -> Iterator[Trace]:
    faults = [*MACHINE_FAILS, "at 5s crash manager", "at 7s restart manager"]
    yield swarm.simulate(seed=5, faults=faults, duration_ms=15_000, frames=False)
    web = swarm.Service("web", swarm.Spec("web:1"), replicas=2)
    orders = [swarm.update("web", image="web:2", at_ms=3_000)]
    faults = ["at 9s crash manager-1", "at 12s crash n1"]
    yield swarm.simulate_services([web], orders=orders, faults=faults, duration_ms=50_000)


def _run_fault(system: str, kind: Kind) -> Trace:
    """Return a short run with one fault of this kind."""
    if system == "kube.kubelet":
        words = {"pod": "web", "container": "app", "probe": "liveness", "command": "hostname"}
        line = sample_line(kind, "10s", **words)
        return kubelet.simulate(kubelet.story.PODS, faults=[line], duration_s=11)
    # The timeout puts messages in flight, for the faults that need one.
    faults = ["at 0 timeout n2", sample_line(kind, "0.1")]
    if system == "protocol":
        return protocol.simulate("bully", duration_ms=1, faults=faults)
    simulate = raft.simulate if system == "raft" else etcd.simulate
    return simulate(size=3, duration_ms=1, faults=faults)


def run_other_faults(runs: list[Trace]) -> Iterator[Trace]:
    """Yield a run for each declared fault whose step is in none of these runs of a system."""
    system = runs[0].system
    if system not in {"raft", "etcd", "protocol", "kube.kubelet"}:
        return
    covered = {step.kind for run in runs for step in run}
    if system == "etcd":
        covered |= KINDS["raft"]
    for step, kind in vocabulary_of(system).index_by_step().items():
        if step not in covered:
            # A fault that refuses the sample arguments is listed among the rarer kinds.
            with suppress(K8sEduError):
                yield _run_fault(system, kind)


def _of_raft(run: Trace, step: Step) -> Words:
    """Return the caption of the step's event, or no words if another step of it is captioned.

    The steps of one event share their frame, so only the event knows the state before them.
    """
    for event in events(run):
        if event.step.index == step.index:
            return raft.views.caption(step, event.before, event.last.frame)
    return Words("", "")


def _of_protocol(run: Trace, step: Step) -> Words:
    return protocol_captions.caption(run, Row(step, run[max(step.index - 1, 0)]))


def _of_etcd(run: Trace, step: Step) -> Words:
    if run.system == "etcd-store":
        return story_captions.caption(step)
    fault = vocabulary_of("etcd").index_by_step().get(step.kind)
    if fault is not None and step.kind not in KINDS["raft"]:
        return fault.explain(step.actor, step.detail)
    return member_captions.sentence([step]) or _of_raft(run, step)


class System(NamedTuple):
    """A section of the page."""

    title: str
    runs: Callable[[], Iterator[Trace]]
    caption: Callable[[Trace, Step], Words]


SYSTEMS = (
    System("Raft", _raft, _of_raft),
    System("Your own protocol", _protocol, _of_protocol),
    System("etcd", _etcd, _of_etcd),
    System("A Kubernetes cluster", _kube, kube.views.sentence),
    System("One node", _kubelet, kubelet.views.sentence),
    System("The scheduler", _scheduler, lambda _, step: run_words.caption(step)),
    System("Services", _proxy, lambda _, step: proxy_captions.caption(step, {})),
    System("The API server", _apiserver, lambda _, s: apiserver.views.caption(s)),
    System("Docker", _docker, lambda _, step: docker_captions.caption(step)),
    System("Borg", _borg, lambda _, step: borg_captions.caption(step)),
    System("Mesos", _mesos, lambda _, step: mesos.views.caption(step)),
    System("Swarm", _swarm, lambda _, step: swarm_captions.caption(step)),
)


def page() -> str:
    """Return a section for each system, and one for the kinds that no sample run contains."""
    sections, rare = [], {name: set(kinds) for name, kinds in KINDS.items()}
    rare["etcd"] -= KINDS["raft"]
    for system in SYSTEMS:
        runs = list(system.runs())
        runs += list(run_other_faults(runs))
        sections.append(f"## {system.title}\n\n{_table(runs, system.caption)}")
        for run in runs:
            rare[run.system] -= {step.kind for step in run}
    rows = [(name, spans(sorted(kinds))) for name, kinds in rare.items() if kinds]
    return "\n".join([*sections, RARE, table(("system", "kinds"), rows)])


def _table(runs: list[Trace], caption: Callable[[Trace, Step], Words]) -> str:
    fields: dict[str, set[str]] = {}
    captions: dict[str, str] = {}
    for run in runs:
        for step in run:
            fields.setdefault(step.kind, set()).update(step.detail)
            if not captions.get(step.kind):
                captions[step.kind] = prose(caption(run, step).en)
    rows = []
    for kind in sorted(fields):
        example = f"{captions[kind].strip()}<br>" if captions[kind] else ""
        rows.append((f"`{kind}`", f"{example}Fields: {spans(sorted(fields[kind])) or 'none'}"))
    return table(("kind", "example, and the fields of `detail`"), rows)
