"""Why a server has its role and its term. etcd explains its members in the same way."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial

from k8sedu.language import Words, say, sentences
from k8sedu.raft.frames import NodeFrame, frame_of
from k8sedu.raft.views.election import lecture_captions
from k8sedu.raft.views.election.account import LEADER_CONTACT_KINDS
from k8sedu.raft.views.election.description import list_server_facts
from k8sedu.raft.views.election.endings import describe_reach, explain_defeat
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.races import Races, is_split, update_races
from k8sedu.raft.views.election.servers import Look
from k8sedu.raft.views.explain.backgrounds import Backgrounds
from k8sedu.raft.views.explain.elections import CANDIDACIES, Elections
from k8sedu.raft.views.explain.outages import Outages, list_steps
from k8sedu.raft.views.explain.waits import Settings, cite_setting
from k8sedu.raft.views.moment import (
    Moment,
    Past,
    configuration,
    is_voter,
    last_log_index,
    leader_of,
    reachable,
    reaches_quorum,
    running,
)
from k8sedu.raft.views.narration.captions import caption
from k8sedu.raft.views.narration.missing_rules import EXPLAINERS_BY_RULE, explain_missing_rule
from k8sedu.stage.explanation import Answer, Entry, Question
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.trace import Frozen, Step

NEWS = (
    *("crash", "restart", "pause", "resume", "slow_disk", "unsafe_disk", "writes_lost"),
    *("force_new_cluster", "set_priority", "set_timeout", "clock_drift", "become_leader"),
    *("truncate", "snapshot", "restore_snapshot", "refuse_change", "transfer_abandoned"),
)
"""The kinds of a server's steps that its history lists."""
ROUTINE = ("refuse_vote", "ignore_vote", "refuse_entries", "become_follower")
"""Of these, it lists only the last one."""


class Servers:
    """The servers of a run at the moment of a question."""

    def __init__(self, question: Question) -> None:
        self.question = question
        self.frame = frame_of(question.step)
        self.past = Past.of(question.run)
        self.outages = Outages(question, self.past)
        self.elections = Elections(question, self.outages)
        self.settings = Settings(question, self.outages, self.describe_steps)
        self.backgrounds = Backgrounds(question, self.outages)

    def find_name(self, name: str) -> str | None:
        """Return the server that a name means. Without a leader, "leader" is the last candidate."""
        name = name.removeprefix("server/").removeprefix("member/").removeprefix("node/")
        if name in self.frame["nodes"]:
            return name
        return self._find_leader_or_candidate() if name == "leader" else None

    def explain_leader(self) -> Answer:
        """Return the answer about the leader, or else about the last candidate."""
        return self.note_missing_leader(self.explain(self._find_leader_or_candidate()))

    def note_missing_leader(self, answer: Answer) -> Answer:
        """Begin the answer about a candidate with the fact that there is no leader, if so."""
        if leader_of(self.frame):
            return answer
        state = say("there is no leader. {state}", "没有领导者。{state}", state=answer.state)
        return answer._replace(state=state)

    def _find_leader_or_candidate(self) -> str:
        if leader := leader_of(self.frame):
            return leader["id"]
        candidacies = self.question.list_steps(*CANDIDACIES)
        names = [*(step.actor for step in reversed(candidacies)), *self.frame["nodes"]]
        # A running voter has more to tell than a server that is down or has been removed.
        group = configuration(self.frame)
        return max(names, key=lambda name: (name in running(self.frame), is_voter(group, name)))

    def explain(self, name: str, more_facts: Iterable[Fact] = ()) -> Answer:
        """Return the answer about a server."""
        node = self.frame["nodes"][name]
        causes = list(self._list_causes(node))
        steps = [self.question.run[entry.step] for entry in causes if entry.step is not None]
        state = StateRow(name, (*self._list_facts(node), *more_facts)).text
        draw = partial(self.question.draw, "election", max(steps, default=None))
        return Answer(state, causes, self.describe_steps(self._list_news(name)), draw, [name])

    def describe_steps(self, steps: Iterable[Step]) -> list[Entry]:
        """Return the caption of each of these steps once."""
        by_index = {step.index: step for step in steps}
        return [Entry.of(step, self._write_caption(step)) for step in by_index.values()]

    def read_moment(self, step: Step) -> Moment:
        """Return a step with the frame before its event."""
        event = self._read_event(step)
        return Moment.of(step, event.before, step.frame, self.past)

    def list_rule_breaks(self, names: Collection[str]) -> list[Step]:
        """Return, for each rule that is switched off, the last step of these servers that it has
        changed.
        """
        breaks = []
        for rule in self.past.off:
            kinds = {kind for kinds, _ in EXPLAINERS_BY_RULE.get(rule, ()) for kind in kinds}
            past = self.past._replace(off=(rule,))
            for step in reversed(self.question.list_steps(*kinds)):
                moment = self.read_moment(step)
                if step.actor in names and explain_missing_rule(
                    (step,), moment.before, moment.after, past
                ):
                    breaks.append(step)
                    break
        return breaks

    def _read_event(self, step: Step) -> Event:
        """Return the steps up to this one that share its frame, and the frame before them."""
        run = self.question.run
        index = step.index
        while index and run[index].time_us == step.time_us and run[index].frame == step.frame:
            index -= 1
        return Event((*run[index + 1 : step.index], step), frame_of(run[index]))

    def _write_caption(self, step: Step) -> Words:
        moment = self.read_moment(step)
        if rule := explain_missing_rule((step,), moment.before, moment.after, self.past):
            return rule.caption
        if step.kind in LEADER_CONTACT_KINDS:
            return say(
                "{n} hears from the leader {sender} for the last time before its timer runs out.",
                "这是 {n} 在定时器到期前最后一次收到领导者 {sender} 的消息。",
                n=step.actor,
                sender=step.detail["sender"],
            )
        # Only the caption for slides says that a candidate is cut off.
        is_hindered = step.kind in CANDIDACIES and (
            lecture_captions.unheard_leader(moment)
            or not reaches_quorum(moment.after, step.actor, self.past)
        )
        short = lecture_captions.CAPTIONS[step.kind](moment) if is_hindered else None
        # A server's first tick is shorter, so its first timeout can be longer than the run so far.
        past = self.past
        if step.kind in CANDIDACIES and moment.old["timer_total_us"] > step.time_us:
            past = past._replace(inexact_timers=frozenset([step.actor]))
        return short or caption(step, moment.before, moment.after, past)

    def _list_facts(self, node: NodeFrame) -> Iterator[Fact]:
        group = configuration(self.frame)
        yield from list_server_facts(Look.of(node, group, Frozen()), node["voted_for"])
        if node["status"] == "up" and node["role"] != "leader":
            following = say("follows {n}", "跟随 {n}", n=node["leader"])
            if node["leader"] and not self._is_led(node):
                following = say(
                    "still considers {n} its leader", "仍把 {n} 当作领导者", n=node["leader"]
                )
            yield Fact(
                following if node["leader"] else Words("knows no leader", "不知道领导者是谁")
            )
        if node["status"] == "up" and not reachable(self.frame, node["id"]) >= set(node["voters"]):
            yield Fact(say("reaches {r}", "能联系到 {r}", r=describe_reach(self.frame, node)))
        yield Fact(say("last log index {i}", "最后的日志索引 {i}", i=last_log_index(node)))
        if node["status"] != "stopped":
            yield Fact(say("commit index {i}", "提交索引 {i}", i=node["commit_index"]))

    def _is_led(self, node: NodeFrame) -> bool:
        """Return whether the leader that a server knows still sends it messages that arrive."""
        leader = self.frame["nodes"][node["leader"] or node["id"]]
        return (
            (leader["role"], leader["status"]) == ("leader", "up")
            and (leader["id"], node["id"]) not in self.frame["blocked"]
            and (is_voter(leader, node["id"]) or node["id"] in leader["learners"])
        )

    def _list_backgrounds(self, node: NodeFrame, rounds: Sequence[Step]) -> Iterator[Entry]:
        """Yield the earlier faults without which a server's state would be different."""
        backgrounds = self.backgrounds
        now = self.question.step
        steps = backgrounds.list_forced_restarts(node["id"], rounds[0] if rounds else now)
        for cause in backgrounds.explain_stray(rounds):
            yield from [cause] if isinstance(cause, Entry) else self.describe_steps([cause])
        steps += self.outages.list_fatal_changes(node["id"], now)
        steps += backgrounds.list_refusal_causes(rounds)
        steps += backgrounds.list_lag_causes(node)
        steps += backgrounds.list_long_timeouts()
        if (leader := node["leader"]) and not self._is_led(node):
            win = self.elections.find_win(node["term"]) or now
            outages = self.outages.find_at([leader], win.time_us, now.time_us)
            steps += list_steps(outages[-1:], until=now)
        yield from self.describe_steps(steps)

    def _list_causes(self, node: NodeFrame) -> Iterator[Entry]:
        """Yield the causes of a server's state, the most important first."""
        name = node["id"]
        now = self.question.step
        obstacles = self.outages.find_before_commit(name, now)
        if node["status"] != "up":
            yield from self.describe_steps(list_steps(obstacles))
            return
        obstacles += self.outages.find_before_quorum(name, now)
        if not is_voter(configuration(self.frame), name):
            yield from self.describe_steps(self.backgrounds.list_changes(name))
            # A server that has missed its removal goes on as a voter.
            if not is_voter(node, name):
                yield from self.describe_steps(list_steps(obstacles))
                yield from self._list_backgrounds(node, ())
                return
        rounds = self.elections.list_rounds(node)
        yield from self._list_backgrounds(node, rounds)
        win = self.elections.find_win(node["term"])
        has_won = win is not None and node["role"] not in ("candidate", "pre_candidate")
        turns = list(self._list_own_turns(node, rounds))
        steps = [win] if win and has_won else []
        # A repair counts until the server has learned the result.
        last = max([*steps, *turns]) if has_won else now
        if rounds:
            steps += [*self.elections.list_triggers(rounds[0], until=last), rounds[0]]
        steps += [*list_steps(obstacles), *turns]
        waits = [*self.elections.list_waits(rounds), *map(self.elections.find_quorum_wait, turns)]
        yield from self.settings.explain_waits(filter(None, waits))
        defeats = list(self._summarize_defeats(rounds))
        yield from defeats[1:]  # the settings and lines behind the summary
        if node["role"] == "leader" and not reaches_quorum(self.frame, name, self.past):
            since_us = max((outage.start.time_us for outage in obstacles), default=now.time_us)
            yield from self.settings.explain_lone_leader(name, since_us)
        # After a violation, it also matters what the others have done.
        suspects = self.frame["nodes"] if now.kind == "violation" else [name]
        yield from self.describe_steps([*self.list_rule_breaks(suspects), *steps])
        yield from defeats[:1]
        yield from self.describe_steps(self._list_step_downs(rounds[0], last) if rounds else ())
        steps = self.elections.list_slowdowns(name, now.time_us, now.time_us)
        for candidacy in rounds:
            outages = self.outages.find_before_commit(candidacy.actor, candidacy)
            outages += self.outages.find_before_quorum(candidacy.actor, candidacy)
            steps += list_steps(outages, until=last)
        yield from self.describe_steps([*steps, *rounds[-1:]])

    def _list_step_downs(self, first: Step, last: Step) -> list[Step]:
        """Return the last step between two others in which a leader gave up its office."""
        steps = (
            step for step in self.question.list_steps("become_follower") if first < step < last
        )
        return [step for step in steps if self.read_moment(step).old["role"] == "leader"][-1:]

    def _list_own_turns(self, node: NodeFrame, rounds: Sequence[Step]) -> Iterator[Step]:
        """Yield the refusals and the step-down because of which a server does not lead."""
        if node["role"] == "leader":
            return
        name = node["id"]
        wins = self.question.list_steps("become_leader")
        # Rivals may have asked for votes before the first round of the winner.
        earlier_wins = [win for win in wins if win.detail["term"] < node["term"]]
        first_index = earlier_wins[-1].index if earlier_wins and rounds else 0
        candidacy = self.elections.find_last_candidacy(name)
        own_wins = [win.index for win in wins if win.actor == name]
        if candidacy and candidacy.index > max([first_index, *own_wins]):
            yield from self.elections.list_refusals(candidacy)
        turns = self.question.list_steps("become_follower", "restart", *CANDIDACIES)
        turn = max((step for step in turns if step.actor == name), default=None)
        if turn is None or turn.index <= first_index:
            return
        if turn.kind == "restart" or self.read_moment(turn).old["role"] != "follower":
            yield turn

    def _summarize_defeats(self, rounds: Sequence[Step]) -> Iterator[Entry]:
        """Yield one entry for the terms without a winner before the last round, and its causes."""
        lost = [step for step in rounds[:-1] if step.kind == "become_candidate"]
        if not lost:
            return
        term = lost[-1].detail["term"]
        if self.elections.find_win(term):
            return
        rivals = self.elections.list_rivals(lost[-1])
        answers = self.question.list_steps("grant_vote", "refuse_vote", "ignore_vote")
        races: Races = ()
        for step in sorted([*rivals, *(answer for answer in answers if answer > rivals[0])]):
            races = update_races(races, self._read_event(step), self.past)
        # The candidate that the chain of rounds follows comes last.
        races = tuple(sorted(races, key=lambda race: race.candidate == lost[-1].actor))
        # An election is lost when its candidate gives up, or when the next term begins.
        later_steps = self.question.run[lost[-1].index : rounds[-1].index]
        end = next((step for step in later_steps if not races[-1].is_open(frame_of(step))), None)
        text = explain_defeat(races, frame_of(end or rounds[-1]))
        if len(lost) > 1:
            count = say(
                "Each of the {k} attempts has raised the term by one.",
                "连续 {k} 次尝试，每次都让任期加一。",
                k=len(lost),
            )
            text = sentences(text, count)
        yield Entry((end or rounds[-1]).time_us - 1, text)
        if is_split(races):
            names = {race.candidate for race in races if race.can_win}
            contenders = [step for step in rivals if step.actor in names]
            lines = [
                line for step in contenders for line in self.elections.list_forced_timers(step)
            ]
            if not any(line in contenders for line in lines):
                yield from self.settings.explain_tie(contenders)
            yield from self.describe_steps(lines)
        else:
            interruptions = self.elections.list_interruptions(lost[-1])
            yield from self.describe_steps(list_steps(interruptions, until=rounds[-1]))
        if "selective_timer_restart" in self.past.off and races[-1].refused:
            text = Words(
                "A refused request also restarts the voter’s election timer, so a candidate that"
                " cannot win delays the others.",
                "被拒绝的请求也会重置投票者的选举定时器，所以无法当选的候选人会拖住其他服务器。",
            )
            time_us = (end or rounds[-1]).time_us - 1
            yield cite_setting(time_us, text, "rules, without selective_timer_restart")

    def _list_news(self, name: str) -> Iterator[Step]:
        yield from (step for step in self.question.list_steps(*NEWS) if step.actor == name)
        routine = self.question.list_steps(*ROUTINE)
        for step in {step.kind: step for step in routine if step.actor == name}.values():
            if step.kind != "become_follower" or self.read_moment(step).old["role"] == "leader":
                yield step
        peers = [peer for peer in self.frame["nodes"] if peer != name]
        cuts = self.outages.find_at([(peer, name) for peer in peers], 0, self.question.time_us)
        yield from list_steps(cuts, until=self.question.step)
        yield from self.backgrounds.list_changes(name)
        yield from self.question.list_steps("violation")
