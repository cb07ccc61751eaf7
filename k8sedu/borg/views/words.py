"""What a Borg run stores in English, in both languages: scorers, users and refusals."""

from collections.abc import Mapping

from k8sedu.borg.cluster_state import quota
from k8sedu.borg.master import borgmaster
from k8sedu.language import Words, as_bilingual, plural, say
from k8sedu.text.templates import values_of
from k8sedu.workload.reasons import DOWN
from k8sedu.workload.views.decision.amounts import amount
from k8sedu.workload.views.reasons import reason_words

SCORERS = {"epvm": "E-PVM", "best_fit": "最佳适应", "hybrid": "混合"}
RECORDED_DOWN = Words("recorded as down", "记录为宕机")
"""The master cannot tell a crashed machine from one that is only cut off."""
REFUSALS = {
    borgmaster.RUNS_ALREADY: "{task} 已在 {machine} 上运行",
    borgmaster.NOT_PENDING: "{task} 已不在等待",
    borgmaster.MACHINE_DOWN: "{machine} 已宕机",
    borgmaster.CRASHED_BEFORE: "{task} 曾在 {machine} 上崩溃",
    borgmaster.VICTIM_GONE: "{task} 已不在 {machine} 上运行",
}


def scorer_words(scorer: str) -> Words:
    """Return the name of a scoring rule."""
    return Words(scorer, SCORERS.get(scorer, scorer))


def user_words(user: str) -> Words:
    """Return the name of a user. The reader's own jobs belong to "you"."""
    return Words(user, "你") if user == "you" else as_bilingual(user)


def describe_rejection(reason: str) -> Words:
    """Return the scheduler's reason against a machine as part of a sentence."""
    return RECORDED_DOWN if reason == DOWN else reason_words(reason)


def count_machines_with(reason: Words, count: int) -> Words:
    """Return a reason against some machines, with their number."""
    machines = plural(count, "machine")
    return say("{why} ({machines})", "{n} 台机器 {why}", why=reason, machines=machines, n=count)


def refusal_words(why: str) -> Words:
    """Return why the master has refused an assignment or a job.

    >>> refusal_words("no room for web/0 on m1: too little cpu").zh
    'm1 放不下 web/0（CPU 不足）'
    """
    if values := values_of(borgmaster.NO_ROOM, why):
        lack = reason_words(values["lack"]).zh
        return Words(why, f"{values['machine']} 放不下 {values['task']}（{lack}）")
    if values := values_of(quota.OVER_QUOTA, why):
        return _describe_excess(values)
    for template, chinese in REFUSALS.items():
        if values := values_of(template, why):
            return Words(why, chinese.format(**values))
    return as_bilingual(why)


def _describe_excess(values: Mapping[str, str]) -> Words:
    """Return by how much a job exceeds its user's quota, with units."""
    resource = values["resource"]
    templates = (
        "it needs {ask} at priority {priority}, but the quota of user {user} has {have} left",
        "它在优先级 {priority} 需要 {ask}，而用户 {user} 的配额只剩 {have}",
    )
    if not int(values["whole"]):
        templates = (
            "it needs {ask} at priority {priority}, and user {user} has no quota for that",
            "它在优先级 {priority} 需要 {ask}，而用户 {user} 没有这项配额",
        )
    return say(
        *templates,
        ask=amount(resource, int(values["ask"])),
        have=amount(resource, max(int(values["have"]), 0)),
        priority=values["priority"],
        user=values["user"].strip("'"),
    )
