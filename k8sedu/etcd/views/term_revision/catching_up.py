"""How a member has caught up: from its own log, with entries from a leader, or with a snapshot."""

from k8sedu.etcd.views.member.entry_names import inflect_entries, list_entries_after, name_entries
from k8sedu.etcd.views.term_revision.moments import MemberProgress
from k8sedu.language import Words, say


def narrate_catch_up(member: MemberProgress, old_revision: int) -> tuple[Words, Words]:
    """Return the headline and the sentence for a member that is up to date again."""
    words = {"n": member.name, "a": old_revision, "b": member.revision}
    headline = say(
        "{n} catches up, from revision {a} to {b}", "{n} 追了上来，修订版本从 {a} 到 {b}", **words
    )
    comeback = member.comeback
    if comeback and comeback.kind == "restart" and comeback.own_index == member.applied:
        headline = say(
            "{n} replays its own log, up to revision {b}",
            "{n} 重放自己的日志，到达修订版本 {b}",
            **words,
        )
    elif old_revision == member.revision:
        headline = say(
            "{n} catches up, still at revision {a}", "{n} 追了上来，修订版本仍是 {a}", **words
        )
    return headline, _explain_catch_up(member)


def _explain_catch_up(member: MemberProgress) -> Words:
    comeback = member.comeback
    progress = say(
        "It has now applied the log up to entry {i}.", "它现在已应用到条目 {i}。", i=member.applied
    )
    if comeback is None or comeback.log is None:
        return progress
    if comeback.snapshot_index:
        return say(
            "The leader had dropped entries that it needed, so it loaded a snapshot up to entry {i}.",
            "领导者已丢弃了它需要的条目，所以它载入了到条目 {i} 为止的快照。",
            i=comeback.snapshot_index,
        )
    own = list_entries_after(comeback.applied, comeback.own_index)
    # Entries that were committed only after its return are not among those that it has missed.
    missed = list_entries_after(max(comeback.applied, comeback.own_index), comeback.cluster_index)
    if own and missed:
        return say(
            "Its own log already had {own}. It had missed only {missed}.",
            "它自己的日志里已有{own}，只错过了{missed}。",
            own=name_entries(own),
            missed=name_entries(missed),
        )
    if own:
        return say("Its own log already had {e}.", "它自己的日志里已有{e}。", e=name_entries(own))
    if missed:
        return say(
            "It had missed {e}, and has now applied {it}.",
            "它错过了{e}，现在已应用了{it}。",
            **inflect_entries(missed),
        )
    return progress
