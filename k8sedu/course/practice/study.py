"""The lessons to study after an exam."""

from collections.abc import Mapping, Sequence
from fractions import Fraction

from k8sedu.course.lesson_list import Lesson, named
from k8sedu.course.practice.score import Score
from k8sedu.kube.practice.task import Group

TASKS: Mapping[str, str] = {
    "access_control": (
        "just-enough-rights read-not-touch tidy-robot fair-share not-as-root restricted-zone"
    ),
    "break_controller": "immortal-namespace a-new-kind",
    "configmaps_and_secrets": (
        "yesterdays-password the-file-stays plain-sight last-witness"
        " second-release lost-values one-base"
    ),
    "daemonset": "deaf-node",
    "deployment": "undo paused-on-friday no-room-to-move one-letter",
    "dns_and_ingress": "wrong-db two-paths front-door new-gateway testers-first",
    "full_node": "exit-137 slow-since-tuesday quiet-eater",
    "hpa": "noon-sale",
    "jobs": "one-export invoiced-twice",
    "kube_scheduler": "all-on-one-node forgotten-cordon lost-label a-node-of-its-own",
    "kubelet": "ready-too-early last-goodbye",
    "pod": "waiting-for-a-name",
    "pod_network": "one-door both-not-either no-way-out",
    "preemption": "important-test",
    "service_and_endpoints": "renamed-port blue-green old-address one-in-four on-every-node",
    "statefulset": "wrong-class two-pods-one-disk released-not-lost ledger",
    "wal_and_snapshot": "backup-first",
    "whole_map": "empty-the-node",
}
"""Lesson → the tasks whose topic it teaches."""
GROUP_LESSONS: Mapping[Group, str] = {
    "workloads": "deployment",
    "services": "service_and_endpoints",
    "configuration": "configmaps_and_secrets",
    "storage": "statefulset",
    "cluster": "one_cluster",
    "troubleshooting": "kubectl",
}
"""Group → the lesson for its other tasks."""


def lessons_for(scores: Sequence[Score]) -> list[tuple[Lesson, list[str]]]:
    """Return the lessons for the tasks that were not fully solved, each with the names of these
    tasks. The lesson whose tasks cost the most points comes first.
    """
    missed: dict[str, list[Score]] = {}
    for score in scores:
        if score.credit < 1:
            missed.setdefault(_lesson_of(score), []).append(score)
    order = sorted(missed, key=lambda lesson: -_count_lost_points(missed[lesson]))
    return [(named(lesson), [score.name for score in missed[lesson]]) for lesson in order]


def _lesson_of(score: Score) -> str:
    teaching = (lesson for lesson, tasks in TASKS.items() if score.name in tasks.split())
    return next(teaching, GROUP_LESSONS[score.task.group])


def _count_lost_points(scores: Sequence[Score]) -> Fraction:
    return sum(((1 - score.credit) * score.task.minutes for score in scores), Fraction(0))
