"""What a Borg run stores in English, in both languages: scorers, users and refusals."""

from __future__ import annotations

from k8sedu.borg.cluster_state import quota
from k8sedu.borg.master import borgmaster
from k8sedu.language import Words, as_bilingual
from k8sedu.text.templates import values_of
from k8sedu.workload.views.reasons import reason_words

SCORERS = {"epvm": "E-PVM", "best_fit": "最佳适应", "hybrid": "混合"}
REFUSALS = {
    borgmaster.RUNS_ALREADY: "{task} 已在 {machine} 上运行",
    borgmaster.NOT_PENDING: "{task} 已不在等待",
    borgmaster.MACHINE_DOWN: "{machine} 已宕机",
    borgmaster.CRASHED_BEFORE: "{task} 曾在 {machine} 上崩溃",
    borgmaster.VICTIM_GONE: "{task} 已不在 {machine} 上运行",
    quota.OVER_QUOTA: "它在优先级 {priority} 需要 {ask} {resource}，而 {whole} 的配额只剩 {have}",
}


def scorer_words(scorer: str) -> Words:
    """Return the name of a scoring rule."""
    return Words(scorer, SCORERS.get(scorer, scorer))


def user_words(user: str) -> Words:
    """Return the name of a user. The reader's own jobs belong to "you"."""
    return Words(user, "你") if user == "you" else as_bilingual(user)


def refusal_words(why: str) -> Words:
    """Return why the master has refused an assignment or a job.

    >>> refusal_words("no room for web/0 on m1: too little cpu").zh
    'm1 放不下 web/0（CPU 不足）'
    """
    if values := values_of(borgmaster.NO_ROOM, why):
        lack = reason_words(values["lack"]).zh
        return Words(why, f"{values['machine']} 放不下 {values['task']}（{lack}）")
    for template, chinese in REFUSALS.items():
        if values := values_of(template, why):
            return Words(why, chinese.format(**values))
    return as_bilingual(why)
