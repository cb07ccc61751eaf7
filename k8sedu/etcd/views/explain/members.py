"""Why a member has its revision: its WAL and its database, its snapshots, and its membership.

Raft's explainer gives the reasons for its role and its term.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial

from k8sedu.etcd.errors import UnhealthyError
from k8sedu.etcd.etcdserver.entry import KINDS
from k8sedu.etcd.parameters import Parameters
from k8sedu.etcd.run_frames import BATCH_US, MemberFrame, cluster_frame_of, get_decisions
from k8sedu.etcd.views.description_rows import state_fact
from k8sedu.etcd.views.explain.disks import Disks
from k8sedu.etcd.views.explain.obstacles import QuorumWait, list_obstacles
from k8sedu.etcd.views.explain.replacements import list_forced_members
from k8sedu.etcd.views.explain.steps import (
    describe_record,
    describe_steps,
    list_alarm_steps,
    list_commits,
)
from k8sedu.etcd.views.member import record_captions
from k8sedu.etcd.views.member.entry_names import (
    describe_change,
    inflect_entries,
    list_entries_after,
)
from k8sedu.etcd.views.member.moments import find_row
from k8sedu.language import Words, duration, join_with_and, say, sentences
from k8sedu.raft.algorithm.membership import Change
from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.explain.elections import CANDIDACIES
from k8sedu.raft.views.explain.outages import list_steps
from k8sedu.raft.views.explain.servers import Servers
from k8sedu.raft.views.explain.waits import cite_setting
from k8sedu.raft.views.moment import (
    configuration,
    is_voter,
    last_log_index,
    leader_of,
    reaches_quorum,
)
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.stage.scenes.descriptions import Fact
from k8sedu.trace import Step

ENTRIES = (*KINDS, "empty_entry", "member_change")
"""The kinds of steps that apply an entry."""
SLOW_WRITE_US = 100_000
"""A shorter write to the WAL is no cause, unless the member is behind."""
NO_QUORUM = "no majority was heard for an election timeout"
"""Raft's reason for a step-down under CheckQuorum."""
REMOVED = Words(
    "A leader sends no new entries to a removed member.", "领导者不再向已移除的成员发送新条目。"
)
LEARNER = Words(
    "A learner receives entries, but it neither votes nor counts toward a quorum.",
    "学习者会接收条目，但不投票，也不计入法定人数。",
)


class Members:
    """The members of a cluster at the moment of a question."""

    def __init__(self, servers: Servers, disks: Disks) -> None:
        self._servers = servers
        self._disks = disks
        self._question = servers.question
        self._nodes = cluster_frame_of(self._question.step)["nodes"]
        self._has_records = all("decisions" in node for node in self._nodes.values())
        self._commits = list_commits(self._question, *ENTRIES)
        self._forced = list_forced_members(self._question)

    @property
    def revision(self) -> int:
        """The cluster's revision. After a power failure, no member may be back at it yet."""
        return self._commits[-1].detail["revision"] if self._commits else 1

    def explain(self, name: str) -> Answer:
        """Return the answer about a member."""
        node = self._nodes[name]
        answer = self._servers.explain(name, self._list_facts(node))
        raft_causes = self._reword_entries(answer.causes, name)
        raft_causes += self._servers.describe_steps(self._list_unnoticed_step_downs(node))
        lag = self.explain_lag(name)
        lag_times_us = {entry.time_us for entry in lag if entry.step is None}
        recovery = self._list_recovery(node)
        membership = self.explain_membership(name, self._question.step)
        is_recovering = node["status"] == "stopped" or self._is_behind(node)
        alarm = list_alarm_steps(self._question, self._question.time_us)
        causes = [
            *membership,
            *lag,
            *describe_steps(self._servers, alarm if node.get("has_alarm") else ()),
            *self._explain_raised_terms(raft_causes),
            # The write in which the member is now can also be the cause of an election.
            *(
                entry
                for entry in self._explain_elections(raft_causes)
                if entry.time_us not in lag_times_us
            ),
        ]
        causes += [*recovery, *raft_causes] if is_recovering else [*raft_causes, *recovery]
        causes += self._explain_silences(raft_causes)
        if self._forced and name not in self._forced:
            forced = self._question.list_steps("force_new_cluster")
            causes += describe_steps(self._servers, forced[-1:])
        if node["status"] == "up" and node["voters"]:
            has_quorum = reaches_quorum(self._servers.frame, name)
            causes += () if has_quorum or membership else self.explain_voters(self._question.step)
        history = [*self._reword_entries(answer.history, name), *recovery, *self._list_news(node)]
        draw = self._choose_picture(node, recovery, raft_causes)
        return answer._replace(causes=causes, history=history, draw=draw)

    def explain_membership(self, name: str, step: Step) -> list[Entry]:
        """Return why a member has no vote at a step; nothing if it has one."""
        group = configuration(frame_of(step))
        if is_voter(group, name):
            return []
        changes = [
            change
            for change in self._list_changes()
            if change <= step and name in _list_changed_members(change)
        ]
        forced = [
            force for force in self._question.list_steps("force_new_cluster") if force <= step
        ]
        if changes and forced and changes[-1] < forced[-1] and name not in group["learners"]:
            return describe_steps(self._servers, forced[-1:])
        if changes:
            rule = LEARNER if name in group["learners"] else REMOVED
            return [Entry.of(changes[-1], sentences(_describe_change(changes[-1]), rule))]
        if name in group["learners"]:
            return []
        if name in configuration(frame_of(self._question.run[0]))["voters"]:
            return describe_steps(self._servers, forced[-1:])
        text = say(
            "{n} starts as a spare, outside the cluster. Only a committed change makes it a member.",
            "{n} 起初是集群之外的备用服务器。只有已提交的成员变更才能使它成为成员。",
            n=name,
        )
        return [Entry(0, text)]

    def explain_voters(self, step: Step) -> list[Entry]:
        """Return the last change of the voters up to a step, which has set the size of a quorum."""
        changes = [
            change
            for change in self._list_changes()
            if change <= step
            and any(
                verb != "learner" for verb, _ in Change.parse(change.detail["change"]).operations
            )
        ]
        return [Entry.of(change, _describe_change(change)) for change in changes[-1:]]

    # -- the state ---------------------------------------------------------------------------------

    def _is_behind(self, node: MemberFrame) -> bool:
        return node["revision"] < self._find_cluster_revision(node)

    def _find_cluster_revision(self, node: MemberFrame) -> int:
        """After force_new_cluster, the old members and the new ones each have their own."""
        if not self._forced:
            return self.revision
        force = self._question.list_steps("force_new_cluster")[-1]
        is_forced = node["id"] in self._forced
        revisions = (
            step.detail["revision"]
            for step in self._question.list_steps(*ENTRIES)
            if (step > force and step.actor in self._forced) == is_forced
        )
        return max(revisions, default=1)

    def _list_facts(self, node: MemberFrame) -> Iterator[Fact]:
        if node["status"] == "stopped":
            yield state_fact(
                "revision {r} before the crash", "崩溃前的修订版本 {r}", r=node["revision"]
            )
        else:
            yield state_fact("revision {r}", "修订版本 {r}", r=node["revision"])
        if self._is_behind(node):
            yield state_fact(
                "behind the cluster’s revision {r}",
                "落后于集群的修订版本 {r}",
                r=self._find_cluster_revision(node),
            )
        if self._forced and node["id"] not in self._forced:
            yield state_fact(
                "left out of the forced cluster of {n}",
                "不在 {n} 强制建立的新集群中",
                n=join_with_and(sorted(self._forced)),
            )
        if node["compact_revision"] > 0:
            yield state_fact(
                "compacted at revision {r}", "已压缩到修订版本 {r}", r=node["compact_revision"]
            )
        if node.get("has_alarm"):
            yield state_fact("alarm NOSPACE", "NOSPACE 警报")
        wal = node["wal"]
        if "log" not in wal or not (wal_index := wal["snapshot_index"] + len(wal["log"])):
            return
        yield state_fact("WAL up to entry {i}", "WAL 到条目 {i}", i=wal_index)
        if database_index := min(self._find_database_index(node), wal_index):
            yield state_fact("database up to entry {i}", "数据库到条目 {i}", i=database_index)
        if wal["snapshot_index"]:
            yield state_fact("snapshot up to entry {i}", "快照到条目 {i}", i=wal["snapshot_index"])

    def _find_database_index(self, node: MemberFrame) -> int:
        """A frame notes the end of the database's batch only at the next entry."""
        applied = self._list_own_steps(node, *ENTRIES)
        batch = self._question.time_us // BATCH_US
        is_saved = applied and applied[-1].time_us // BATCH_US < batch
        if is_saved and node["status"] != "stopped":
            return node["consistent_index"]
        return node["database_index"]

    def _list_own_steps(self, node: MemberFrame, *kinds: str) -> list[Step]:
        return [step for step in self._question.list_steps(*kinds) if step.actor == node["id"]]

    # -- causes ------------------------------------------------------------------------------------

    def _reword_entries(self, entries: Iterable[Entry], name: str) -> list[Entry]:
        """Complete Raft's captions with the member's records, which also know the database."""
        reworded = []
        for entry in entries:
            step = None if entry.step is None else self._question.run[entry.step]
            if step is None:
                reworded.append(entry)
            elif step.kind == "crash" and step.actor == name:
                reworded.append(self._describe_crash(step))
            # etcd's steps `snapshot_installed` and `crash` say more than these two.
            elif step.kind not in ("restore_snapshot", "writes_lost") or not self._has_records:
                reworded.append(
                    entry._replace(text=describe_record(self._question, step) or entry.text)
                )
        return reworded

    def _describe_crash(self, step: Step) -> Entry:
        """Return a crash with what it has cost its member."""
        entry = self._servers.describe_steps([step])[0]
        crash = get_decisions(cluster_frame_of(step)["nodes"][step.actor]).get("crash")
        # A forced cluster discards the database's last batch, however old it is.
        forced = self._question.list_steps("force_new_cluster")
        if crash is None or any(force.time_us == step.time_us for force in forced):
            return entry
        lost = record_captions.describe_lost_entries(step.actor, crash)
        unsaved = record_captions.describe_unsaved_entries(step.actor, crash)
        return entry._replace(text=sentences(*filter(None, (entry.text, lost, unsaved))))

    def _list_recovery(self, node: MemberFrame) -> list[Entry]:
        """Return a member's last crash, and how it has caught up since. The most important step
        comes first.
        """
        crashes = self._list_own_steps(node, "crash")[-1:]

        def list_later_steps(*kinds: str) -> list[Step]:
            steps = self._list_own_steps(node, *kinds)
            return [step for step in steps if not crashes or step > crashes[0]]

        steps = list_later_steps("snapshot_installed")[-1:]
        if steps:
            steps += self._find_origin(node)
        steps += list_later_steps("restart", "force_new_cluster")
        entries = [*describe_steps(self._servers, steps), *map(self._describe_crash, crashes)]
        if list_later_steps("writes_lost"):
            faults = [
                step for step in self._list_own_steps(node, "unsafe_disk") if step < crashes[0]
            ]
            entries += describe_steps(self._servers, faults[-1:])
        if replays := [step for step in list_later_steps(*ENTRIES) if _is_replay(step)]:
            replay = get_decisions(node)["replay"]
            text = record_captions.describe_replay(node["id"], replay)
            entries.insert(0, Entry.of(replays[-1], text))
        return entries

    def _find_origin(self, node: MemberFrame) -> list[Step]:
        """Return the step in which a leader has taken the snapshot that it sent to a member, and
        what kept the two apart at that time.
        """
        install = get_decisions(node).get("install")
        if install is None:
            return []
        snapshots = [
            step
            for step in self._question.list_steps("snapshot")
            if (step.actor, step.detail["index"]) == (install["leader"], install["index"])
        ]
        if not snapshots:
            return []
        time_us = snapshots[-1].time_us
        outages = self._servers.outages.find_between(
            node["id"], install["leader"], time_us, time_us
        )
        # `_list_recovery` has more to say about a crash.
        return [snapshots[-1], *(step for step in list_steps(outages) if step.kind != "crash")]

    def explain_lag(self, name: str) -> list[Entry]:
        """Return what a running member waits for, before it can apply what is committed."""
        node = self._nodes[name]
        if node["status"] == "paused" and self._is_behind(node):
            return self._explain_missed_commit(node)
        if node["status"] != "up":
            return []
        if not self._is_behind(node):
            return self._disks.explain_current_write(name, min_us=SLOW_WRITE_US)
        entries = self._disks.explain_current_write(name)
        leader = leader_of(self._servers.frame)
        last_index = last_log_index(node)
        match_index = leader["match_index"].get(name, 0) if leader else 0
        if leader and match_index > last_index and node["leader"] == leader["id"]:
            text = say(
                "The leader {l} believes that {n} still stores {e}, so it does not send {it} again.",
                "领导者 {l} 以为 {n} 仍保存着{e}，所以不会重发{it}。",
                l=leader["id"],
                n=name,
                **inflect_entries(list_entries_after(last_index, match_index)),
            )
            return [Entry(self._question.time_us, text), *entries]
        entries = entries or [*self._describe_unknown_commits(node), *self._list_losses(node)]
        return [*entries, *self._explain_missed_commit(node)]

    def _explain_missed_commit(self, node: MemberFrame) -> list[Entry]:
        """Return the outages since the first commit that a member has not applied."""
        missed = [step for step in self._commits if step.detail["revision"] > node["revision"]]
        if not missed:
            return []
        period = range(missed[0].time_us, self._question.time_us + 1)
        steps = list_steps(list_obstacles(self._servers, node["id"], period))
        # `_list_recovery` has more to say about its own crash.
        others = (step for step in steps if (step.kind, step.actor) != ("crash", node["id"]))
        return describe_steps(self._servers, others)

    def _describe_unknown_commits(self, node: MemberFrame) -> Iterator[Entry]:
        """Yield the committed entries that a member has in its log, but cannot apply."""
        first = max(node["commit_index"], node["consistent_index"]) + 1
        indexes = [
            step.detail["index"]
            for step in self._commits
            if step.detail["index"] >= first
            and (row := find_row(node["log"], step.detail["index"]))
            and row[0] == step.detail["term"]
        ]
        if indexes:
            text = say(
                "{n} has {e} in its log, but does not know that {they} committed. A member applies"
                " or replays an entry only once it knows that.",
                "{n} 的日志里有{e}，但它不知道{it}已提交。成员只有知道条目已提交，才会应用或重放它。",
                n=node["id"],
                they="it is" if len(indexes) == 1 else "they are",
                **inflect_entries(range(indexes[0], indexes[-1] + 1)),
            )
            yield Entry(self._question.time_us, text)

    def _list_losses(self, node: MemberFrame) -> list[Entry]:
        """Return the entries that are on their way to a member, or that the network has lost."""
        for message in self._servers.frame["messages"].values():
            has_news = message["entries"] or message["kind"] == "install_snapshot"
            if message["receiver"] == node["id"] and has_news and not message["lost"]:
                text = say(
                    "{sender} sends {receiver} what its log lacks. That message needs {t}, and is"
                    " still on its way.",
                    "{sender} 向 {receiver} 发送它的日志缺少的内容。这条消息需要 {t}，还在传输中。",
                    t=duration(message["due_us"] - message["sent_us"]),
                    **message,
                )
                if last_log_index(node) < self._commits[-1].detail["index"]:
                    return [Entry(message["sent_us"], text)]
        applied = self._list_own_steps(node, *ENTRIES)
        losses = [
            step
            for step in self._list_own_steps(node, "message_lost")
            if step.detail["why"] in ("lost by the network", "dropped on purpose")
            and step.detail["message_kind"] in ("append_entries", "install_snapshot")
            and (not applied or step > applied[-1])
        ]
        return describe_steps(self._servers, losses[-1:])

    def _explain_elections(self, raft_causes: Sequence[Entry]) -> list[Entry]:
        """Return the disk writes behind the elections that Raft's explainer names."""
        steps = [self._question.run[entry.step] for entry in raft_causes if entry.step is not None]
        candidacies = sorted(step for step in steps if step.kind in CANDIDACIES)
        if candidacies and (entries := self._disks.explain_silent_leader(candidacies[0])):
            return entries
        for step in steps:
            is_step_down = step.kind == "become_follower" and step.detail["why"] == NO_QUORUM
            if is_step_down and (
                entries := self._disks.explain_missing_replies(step, is_candidacy=False)
            ):
                return entries
        attempts = self._question.list_steps("become_candidate")
        won_terms = {step.detail["term"] for step in self._question.list_steps("become_leader")}
        defeats = [
            step
            for step in attempts
            if candidacies
            and step >= candidacies[0]
            and step.detail["term"] not in won_terms
            and step.detail["term"] < attempts[-1].detail["term"]
        ]
        return self._disks.explain_missing_replies(defeats[0], is_candidacy=True) if defeats else []

    def _list_unnoticed_step_downs(self, node: MemberFrame) -> list[Step]:
        """Return the step in which the leader that a running member knows has left its office."""
        win = self._servers.elections.find_win(node["term"])
        if node["status"] != "up" or win is None or win.actor != node["leader"]:
            return []
        steps = self._list_own_steps(self._nodes[win.actor], "become_follower")
        return [step for step in steps if step > win][:1]

    def _explain_silences(self, raft_causes: Sequence[Entry]) -> list[Entry]:
        """Return the outages of all voters that a leader has not heard before it stepped down, or
        that a candidate has asked in vain. A slow disk or a loss may have silenced the others.
        """
        parameters = Parameters.thaw(self._question.run.parameters)
        timeout_us = parameters.config.election_ticks_min * parameters.tick_us
        outages = []
        for step in self._list_cited_steps(raft_causes):
            if step.kind == "become_follower" and step.detail["why"] == NO_QUORUM:
                period = range(max(step.time_us - timeout_us, 0), step.time_us + 1)
            elif step.kind in CANDIDACIES and self._is_in_vain(step, timeout_us):
                period = range(step.time_us, step.time_us + timeout_us)
            else:
                continue
            outages += QuorumWait(self._servers, step.actor, period).list_outages()
        cited = {entry.step for entry in raft_causes}
        return self._servers.describe_steps(step for step in outages if step.index not in cited)

    def _is_in_vain(self, candidacy: Step, timeout_us: int) -> bool:
        """Return whether no leader has been elected within a timeout after a candidacy."""
        period = range(candidacy.time_us, candidacy.time_us + timeout_us)
        wins = self._question.list_steps("become_leader")
        is_over = period.stop <= self._question.time_us
        return is_over and not any(win.time_us in period for win in wins)

    def _explain_raised_terms(self, raft_causes: Sequence[Entry]) -> Iterator[Entry]:
        """Yield the setting with which a member that cannot win has raised its term."""
        if Parameters.thaw(self._question.run.parameters).config.pre_vote:
            return
        for step in self._list_cited_steps(raft_causes):
            if step.kind == "become_candidate" and not reaches_quorum(frame_of(step), step.actor):
                text = Words(
                    "Without PreVote, a member raises its term for each attempt, even if it cannot"
                    " win.",
                    "没有 PreVote 时，成员每次竞选都会提高任期，即使它无法当选。",
                )
                yield cite_setting(step.time_us, text, "pre_vote")
                return

    def _list_cited_steps(self, entries: Iterable[Entry]) -> list[Step]:
        return sorted(self._question.run[entry.step] for entry in entries if entry.step is not None)

    # -- history -----------------------------------------------------------------------------------

    def _list_changes(self) -> list[Step]:
        """Return the changes that a leader has proposed. A forced cluster writes its own."""
        forced = {
            (term, index)
            for step in self._question.list_steps("force_new_cluster")
            for term, index, *_ in frame_of(step)["nodes"][step.actor]["log"]
            if term == frame_of(step)["nodes"][step.actor]["term"]
        }
        return [
            step
            for step in self._commits
            if step.kind == "member_change"
            and (step.detail["term"], step.detail["index"]) not in forced
        ]

    def _describe_changes(self) -> list[Entry]:
        changes = [step for step in self._list_changes() if _list_changed_members(step)]
        return [Entry.of(step, _describe_change(step)) for step in changes]

    def _list_news(self, node: MemberFrame) -> list[Entry]:
        """Return the changes of membership, and the member's last entry of each sort, which show
        what raises the revision.
        """
        steps = self._list_own_steps(node, *ENTRIES, "snapshot_installed")
        latest = {(step.kind, step.detail.get("changed")): step for step in steps}
        news = [
            step
            for step in latest.values()
            if step.kind != "member_change"
            and not _is_replay(step)
            and (step.kind != "empty_entry" or step is steps[-1])
        ]
        refusals = [
            step
            for step in self._question.list_steps("client_request")
            if step.detail.get("why") == UnhealthyError.message
        ]
        return [*describe_steps(self._servers, [*news, *refusals[-1:]]), *self._describe_changes()]

    def _choose_picture(
        self, node: MemberFrame, recovery: Sequence[Entry], raft_causes: Sequence[Entry]
    ) -> Callable[[], Frame]:
        """Return the inside of the member if its disk decides, and otherwise the terms."""
        draw_member = partial(self._question.draw, "member", member=node["id"])
        is_recovering = node["status"] == "stopped" or self._is_behind(node)
        is_stalled = self._disks.explain_current_write(node["id"], min_us=SLOW_WRITE_US)
        if is_stalled or (is_recovering and recovery):
            return draw_member
        catch_ups = [
            entry.time_us
            for entry in recovery
            if entry.step is not None
            and self._question.run[entry.step].kind in (*ENTRIES, "snapshot_installed")
        ]
        last_cause_us = max((entry.time_us for entry in raft_causes), default=0)
        if catch_ups and max(catch_ups) >= last_cause_us:
            return partial(draw_member, max(catch_ups))
        return partial(self._question.draw, "terms")


def _list_changed_members(step: Step) -> list[str]:
    return [name for _, name in Change.parse(step.detail["change"]).operations]


def _describe_change(step: Step) -> Words:
    return say(
        "Entry {i} is committed, and {c}.",
        "条目 {i} 已提交，它{c}。",
        i=step.detail["index"],
        c=describe_change(step.detail["change"]),
    )


def _is_replay(step: Step) -> bool:
    replay = get_decisions(cluster_frame_of(step)["nodes"][step.actor]).get("replay")
    return replay is not None and replay["last"] == step.detail["index"]
