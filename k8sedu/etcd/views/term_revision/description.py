"""The picture of terms and revisions in words: the three numbers, the members, and the history."""

from collections.abc import Iterator, Sequence
from functools import lru_cache

from k8sedu.etcd.views.client_faults import is_of_client
from k8sedu.etcd.views.description_rows import (
    MAX_EVENTS,
    History,
    TimedRow,
    describe_event,
    describe_leaders,
    describe_period,
    sample_events,
    state_fact,
)
from k8sedu.etcd.views.key_labels import spell_labels, spell_out
from k8sedu.etcd.views.leader_band import NO_LEADER
from k8sedu.etcd.views.leadership import UNNAMED, Incident
from k8sedu.etcd.views.term_revision import notes
from k8sedu.etcd.views.term_revision.history import Beat, TermHistory
from k8sedu.etcd.views.term_revision.moments import Entry, Moment, Write
from k8sedu.language import Words, plural, say
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow

STATES = {"up": Words("running", "正在运行"), **notes.ABSENCES}


class Describer:
    """Describes the steps of one window."""

    def __init__(
        self,
        course: TermHistory,
        period: tuple[int, int],
        lost_terms: Sequence[tuple[int, int]] = (),
    ) -> None:
        """Write the history of a period. `lost_terms` is as for `Drawing`."""
        self._course = course
        moments = course.between(*period)
        entries = [moment.entry for moment in moments if moment.kind == "entry"]
        self._period = describe_period(*period, is_sampled=len(entries) > MAX_EVENTS)
        changes = [entry for entry in entries if entry.is_change]
        no_ops = [entry for entry in entries if not entry.is_change]
        rows = [self._describe_fault(fault) for fault in course.list_faults(*period)]
        rows += describe_leaders(course.leaders, *period, "terms")
        rows += _describe_lost_terms(lost_terms, period[0])
        rows += self._describe_writes(moments)
        rows += map(self._describe_entry, (*sample_events(no_ops), *sample_events(changes)))
        rows += _describe_catching_up(moments)
        self._history = History(rows)

    def describe(self, beat: Beat) -> Description:
        """Return the state after a step, and the history up to it."""
        entry = beat.moment.entry
        leader = beat.reign.leader
        rows = [
            _describe_term(beat.term, leader),
            StateRow(Words("Revision", "修订版本"), (Fact(str(entry.revision)),), "revisions"),
        ]
        if beat.moment.members:
            rows.append(_describe_index(entry.number, is_new=beat.kind == "entry"))
        rows += (
            _describe_member(
                member.name, member.state, member.revision, is_leader=member.name == leader
            )
            for member in beat.moment.members
        )
        rows += (self._period, *self._history.list_until(beat.time_us))
        for write in beat.moment.waiting:
            if notes.has_waited(write, beat.time_us):
                facts = (state_fact("still waiting", "仍在等待"), *self._explain_wait(write))
                rows.append(StateRow(_name_write(write), facts, "writes"))
        return tuple(rows)

    def _describe_fault(self, incident: Incident) -> TimedRow:
        leader = self._course.leaders.at(incident.time_us - 1).leader
        part = "terms"
        if is_of_client(incident):
            part = "writes"
        elif incident.actor not in ("", leader):
            part = "members"
        return describe_event(incident.time_us, [Fact(incident.text)], part)

    def _describe_writes(self, moments: Sequence[Moment]) -> Iterator[TimedRow]:
        """Yield the writes that have ended. The many quick ones do not crowd out the others."""
        quick: list[tuple[Write, Moment]] = []
        troubled: list[tuple[Write, Moment]] = []
        for moment in moments:
            if moment.write and moment.kind in ("entry", "failed"):
                if moment.kind == "failed" or notes.has_waited(moment.write, moment.time_us):
                    troubled.append((moment.write, moment))
                else:
                    quick.append((moment.write, moment))
        for write, end in (*sample_events(troubled), *sample_events(quick)):
            facts = tuple(self._describe_outcome(write, end))
            yield TimedRow(end.time_us, StateRow(_name_write(write), facts, "writes"))

    def _describe_outcome(self, write: Write, end: Moment) -> Iterator[Fact]:
        time = duration(end.time_us)
        if notes.has_waited(write, end.time_us):
            yield from self._explain_wait(write)
            yield state_fact("waited {t}", "等待了 {t}", t=duration(end.time_us - write.sent_us))
        if write.error:
            yield state_fact("rejected at {t}", "{t} 时被拒绝", t=time)
        elif end.kind == "failed" and write.is_applied:
            yield state_fact("confirmed from another log at {t}", "{t} 时由另一份日志确认", t=time)
        elif end.kind == "failed":
            yield state_fact(
                "given up at {t} without confirmation", "未得到确认，{t} 时放弃", t=time
            )
        else:
            yield state_fact("committed at {t}", "{t} 时提交", t=time)
            yield state_fact("log entry {n}", "日志条目 {n}", "log", n=end.entry.number)

    def _explain_wait(self, write: Write) -> Iterator[Fact]:
        yield state_fact("sent at {t}", "{t} 时发出", t=duration(write.sent_us))
        reasons = []
        for obstacle in write.obstacles:
            reign = self._course.leaders.at(obstacle.time_us)
            _, longest_note, *_ = notes.obstacle_words(obstacle, reign)
            reasons.append(longest_note)
        yield from (Fact(reason, "notes") for reason in dict.fromkeys(reasons))
        if count := len(write.retries_us):
            yield Fact(Words(plural(count, "retry", "retries"), f"重试 {count} 次"))

    def _describe_entry(self, entry: Entry) -> TimedRow:
        facts = [
            state_fact("at {t}", "{t} 时", t=duration(entry.time_us)),
            state_fact("in term {n}", "任期 {n}", "terms", n=entry.term),
        ]
        has_log = bool(self._course.names)
        if entry.is_change or not has_log:
            if has_log:
                facts.append(
                    state_fact(
                        "made by log entry {n}", "由日志条目 {n} 产生", "log", n=entry.number
                    )
                )
            if entry.kind == "lease_revoke":
                templates = "the end of lease {n}", "租约 {n} 结束"
                facts.append(state_fact(*templates, "log", n=entry.detail["lease"]))
            subject = say("Revision {n}", "修订版本 {n}", n=entry.revision)
            return TimedRow(entry.time_us, StateRow(subject, tuple(facts), "revisions"))
        reason = notes.explain_no_revision(entry, spell_labels(self._course.labels))
        facts += (Fact(reason, "notes revisions"), Fact(notes.NO_REVISION, "revisions"))
        subject = say("Log entry {n}", "日志条目 {n}", n=entry.number)
        return TimedRow(entry.time_us, StateRow(subject, tuple(facts), "log"))


def _name_write(write: Write) -> Words:
    return say("Write “{command}”", "写入“{command}”", command=spell_out(write.command))


def _describe_lost_terms(
    lost_terms: Sequence[tuple[int, int]], start_us: int
) -> Iterator[TimedRow]:
    for time_us, term in lost_terms:
        if time_us >= start_us:
            # A member that is cut off also campaigns in terms that another member has won.
            templates = (
                "a member starts term {n} without reaching a quorum",
                "有成员开始任期 {n}，但凑不齐法定人数",
            )
            yield describe_event(time_us, [state_fact(*templates, n=term)], "terms")


def _describe_catching_up(moments: Sequence[Moment]) -> Iterator[TimedRow]:
    for moment in moments:
        if moment.kind == "caught_up" and moment.missed and (member := moment.member(moment.actor)):
            templates = "{n} catches up from revision {a} to {b}", "{n} 从修订版本 {a} 追到 {b}"
            old_revision, _ = moment.missed
            if old_revision == member.revision:
                templates = "{n} catches up, still at revision {b}", "{n} 追上，修订版本仍是 {b}"
            fact = state_fact(*templates, n=member.name, a=old_revision, b=member.revision)
            yield describe_event(moment.time_us, [fact], "members")


@lru_cache(maxsize=64)
def _describe_term(term: int, leader: str) -> StateRow:
    facts = [Fact(str(term) if term else Words("none yet", "尚未开始"))]
    if leader != UNNAMED:
        facts.append(Fact(say("{n} leads", "领导者是 {n}", n=leader) if leader else NO_LEADER))
    return StateRow(Words("Term", "任期"), tuple(facts), "terms")


@lru_cache(maxsize=64)
def _describe_index(index: int, *, is_new: bool) -> StateRow:
    facts = [Fact(str(index))]
    if is_new:
        facts.append(state_fact("just committed", "刚刚提交"))
    return StateRow(Words("Log index", "日志索引"), tuple(facts), "log")


@lru_cache(maxsize=256)
def _describe_member(name: str, state: str, revision: int, *, is_leader: bool) -> StateRow:
    facts = [Fact(STATES[state]), state_fact("at revision {n}", "修订版本 {n}", n=revision)]
    if is_leader:
        facts.insert(0, state_fact("leader", "领导者"))
    return StateRow(name, tuple(facts), "members")
