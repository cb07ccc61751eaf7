"""The pictures of one Pod: each joins an observer of the cluster to a view."""

from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import replace
from functools import cache
from typing import Any, Literal, NamedTuple

from k8sedu.kube.apiserver.etcd_log import EtcdLog
from k8sedu.kube.apiserver.object_history import Subject, SubjectError
from k8sedu.kube.lab.service_picture import draw_routing
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.sim.observing.etcd import EtcdObserver
from k8sedu.kube.sim.observing.repetition import ObjectObserver, repeat
from k8sedu.kube.sim.observing.scheduling import SchedulingObserver
from k8sedu.kube.sim.observing.services import ServiceObserver
from k8sedu.kube.views.journey.choice import (
    Judgment,
    choose_rejection,
    choose_subject,
    count_others,
)
from k8sedu.kube.views.journey.facts import Facts
from k8sedu.kube.views.journey.film import journey_film, judge_journey
from k8sedu.kube.views.journey.manifests import Manifests
from k8sedu.kube.views.journey.rejections import list_rejections
from k8sedu.kube.views.journey.verdict import Verdict
from k8sedu.kube.views.one_pod.milestones import replica_failure
from k8sedu.kube.views.one_pod.scheduling import scheduling_film
from k8sedu.kube.views.one_pod.terms import terms_film
from k8sedu.kube.views.one_pod.trees import trees_film
from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.excerpts import select_film_steps
from k8sedu.stage.signatures import AnimationView, add_period_options, animation, whole_animation
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes


class Part(NamedTuple):
    """One picture of a cluster's run."""

    observe: Callable[[Subject | None], Observer]
    """Returns an observer for one subject; with None, for every subject of a live cluster."""
    draw: Callable[..., Document]
    """`(observer, subject, start_ms=, end_ms=)`; raises `SubjectError` if there is nothing to show.
    """
    kind: str = "Pod"
    """The kind of object that the picture prefers."""


def _make_animation_view(part: Part, *extra_options: str) -> AnimationView:
    @animation
    @takes("only", *extra_options)
    def film(
        run: Trace,
        *,
        only: str | Iterable[str] | None = None,
        start_ms: float | None = None,
        end_ms: float | None = None,
        language: str | None = None,
        theme: Literal["auto", "light", "dark"] = "auto",
        **options: Any,
    ) -> Document:
        """Repeat a run, and return this picture's animation."""
        subject = find_subject(run, only, kind=part.kind)
        observer = part.observe(subject)
        repeat(run, [observer])
        document = part.draw(observer, subject, start_ms=start_ms, end_ms=end_ms, **options)
        return replace(document, language=language, theme=theme)

    return film


def find_subject(run: Trace, only: str | Iterable[str] | None, *, kind: str = "Pod") -> Subject:
    """Return the objects that `only` refers to. This needs a separate replay of the run, because
    the choice depends on how the run ends.
    """
    objects = ObjectObserver()
    repeat(run, [objects])
    return _choose_subject(gather_facts(run, objects), only, kind).subject


def gather_facts(run: Trace, objects: ObjectObserver) -> Facts:
    """Return what is known about the end of a run, before a subject is chosen."""
    files = run.parameters.files
    named_files = [name for name in files if any(name in line.text for line in run.script)]
    manifests = Manifests(files, named_files)
    requests = list(objects.requests.values())
    return Facts(
        run,
        manifests,
        objects.histories,
        witness=objects,
        subject=None,
        attempts=(),
        snapshots=[objects.take_snapshot()],
        requests=requests,
    )


def _choose_subject(facts: Facts, only: str | Iterable[str] | None, kind: str) -> Judgment:
    try:
        return choose_subject(facts, only, kind)
    except SubjectError as error:
        problems = [
            step.detail.problem for step in facts.run.where("answer") if step.detail.problem
        ]
        if not problems:
            raise
        raise SubjectError(f"{error} (a command failed: {problems[0].splitlines()[0]})") from None


def _require_log(observer: EtcdObserver) -> EtcdLog:
    if not observer.log.applied:
        raise SubjectError("this run has etcd_members=0, so it has no log; use at least one member")
    return observer.log


def _draw_trees(observer: EtcdObserver, subject: Subject) -> Document:
    return trees_film(_require_log(observer), subject.in_etcd)


def _draw_terms(
    observer: EtcdObserver,
    subject: Subject,
    *,
    start_ms: float | None = None,
    end_ms: float | None = None,
) -> Document:
    now_us = observer.cluster.now_us
    return terms_film(
        _require_log(observer), subject.in_etcd, now_us=now_us, start_ms=start_ms, end_ms=end_ms
    )


def _draw_scheduling(observer: SchedulingObserver, subject: Subject) -> Document:
    if subject.pod is None:
        reason = replica_failure(subject.named.latest) or "name a Pod, or a workload that has one"
        raise SubjectError(f"{subject.named.title} has no Pod to schedule; {reason}")
    pod = subject.pod.latest
    kubelet = observer.cluster.kubelets.on.get(pod.spec.node_name)
    is_lost = kubelet is not None and not (
        kubelet.has_power and kubelet.works and kubelet.is_reachable
    )
    return scheduling_film(observer.attempts_for(pod), subject.pod, is_node_lost=is_lost)


TREES = Part(EtcdObserver, add_period_options(_draw_trees))
TERMS = Part(EtcdObserver, _draw_terms)
SCHEDULING = Part(SchedulingObserver, add_period_options(_draw_scheduling))
ROUTING = Part(ServiceObserver, draw_routing, kind="Service")
tree_animation = _make_animation_view(TREES)
term_animation = _make_animation_view(TERMS)
scheduling_animation = _make_animation_view(SCHEDULING)
routing_animation = _make_animation_view(ROUTING, "node", "port")
PARTS: dict[str, Part] = {
    "trees": TREES,
    "terms": TERMS,
    "scheduling": SCHEDULING,
    "routing": ROUTING,
}
"""The close-ups of `Trace.follow`."""


class _Journey(NamedTuple):
    facts: Facts
    observers: dict[str, Observer]
    """View → the observer from which it is drawn, for the views that have something to show."""


@whole_animation
@takes("only")
def follow_film(
    run: Trace,
    *,
    only: str | Iterable[str] | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
) -> Document:
    """Return the animation of `Trace.follow`."""
    facts, observers = _observe_journey(run, only)

    def draw_close_ups() -> dict[str, Document]:
        films = {
            name: PARTS[name].draw(observer, facts.subject) for name, observer in observers.items()
        }
        if routing := films.get("routing"):  # most of its steps only count connections
            key_frames = [number for number, frame in enumerate(routing.frames) if frame.is_key]
            films["routing"] = select_film_steps(routing, key_frames)
        return films

    film = journey_film(facts, list(observers))
    return replace(film, close_ups=cache(draw_close_ups), language=language, theme=theme)


def find_verdict(run: Trace, only: str | None = None) -> Verdict:
    """Return the result of `Trace.verdict`."""
    _, verdict = judge_journey(_observe_journey(run, only).facts)
    return verdict


_journey_cache: dict[tuple[str, str], _Journey] = {}
"""The last journey. Its picture and its verdict are often wanted together."""


def _observe_journey(run: Trace, only: str | Iterable[str] | None) -> _Journey:
    key = run.digest(), repr(only)
    journey = _journey_cache.get(key) or _repeat_journey(run, only)
    _journey_cache.clear()
    _journey_cache[key] = journey
    return journey


def _choose_journey(facts: Facts, only: str | Iterable[str] | None) -> Facts:
    """Add the subject to follow, and the rejected write that affects it, to the facts."""
    if isinstance(only, str) and facts.manifests.is_prepared:
        only = facts.manifests.dumped.get(only, only)  # the run gives a dump's Pods new names
    object_name = only.rpartition("/")[2] if isinstance(only, str) else ""
    rejections = [rejection for rejection in list_rejections(facts) if rejection.is_real]
    # A rejection's key is (kind, namespace, name).
    matching = [rejection for rejection in rejections if object_name in {"", rejection.key[2]}]
    named_rejection = choose_rejection(matching, None)
    if named_rejection is None:
        subject, obstacle = _choose_subject(facts, only, "Pod")
        return replace(facts, subject=subject, rejection=choose_rejection(rejections, obstacle))
    with suppress(SubjectError):  # the object may never have been stored
        subject = choose_subject(facts, "/".join(named_rejection.key)).subject
        same_name_service = facts.histories.by_kind["Service"].get(subject.named.latest.key)
        facts = replace(
            facts, subject=subject._replace(service=subject.service or same_name_service)
        )
    return replace(facts, rejection=named_rejection)


def _repeat_journey(run: Trace, only: str | Iterable[str] | None) -> _Journey:
    objects = ObjectObserver()
    repeat(run, [objects])
    facts = _choose_journey(gather_facts(run, objects), only)
    facts = replace(facts, others=tuple(count_others(facts)))
    subject = facts.subject
    if subject is None:
        return _Journey(facts, {})
    etcd = EtcdObserver(subject)
    scheduling = SchedulingObserver(subject)
    routing = ServiceObserver(subject)
    repeat(run, [etcd, scheduling, routing])
    facts = replace(
        facts,
        attempts=scheduling.attempts_for(subject.pod.latest) if subject.pod else (),
        snapshots=[*routing.snapshots, routing.take_snapshot("end", "", {})],
        requests=routing.requests,
    )
    observers: dict[str, Observer] = {"trees": etcd, "terms": etcd} if etcd.log.applied else {}
    if subject.pod:
        observers["scheduling"] = scheduling
    if subject.service:
        observers["routing"] = routing
    return _Journey(facts, observers)
