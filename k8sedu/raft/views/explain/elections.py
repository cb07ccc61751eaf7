"""Follow a server's term and role back through the elections, to the silence that began them.

Each term is begun by a candidate. If that candidate had no leader in the term before, the search
continues with the candidate that began that term.
"""

from collections.abc import Iterator, Sequence

from k8sedu.raft.frames import NodeFrame, frame_of
from k8sedu.raft.views.election.account import LEADER_CONTACT_KINDS
from k8sedu.raft.views.explain.outages import Outage, Outages, list_steps
from k8sedu.raft.views.explain.waits import HEARTBEAT, REPLIES, VOTES, Wait, find_slowdown
from k8sedu.raft.views.moment import quorums
from k8sedu.sim.network import Link
from k8sedu.stage.explanation import Question
from k8sedu.trace import Step

CANDIDACIES = ("become_candidate", "become_pre_candidate")
TIMER_FAULTS = ("set_timeout", "clock_drift")
TIMER_RESETS = ("set_timer", "align_timers", "spread_timers")
ROUND_ENDS = ("become_leader", "become_follower", "crash", "pause", *CANDIDACIES)
MAX_EXAMINED_ROUNDS = 6


class Elections:
    """The elections up to the moment of a question."""

    def __init__(self, question: Question, outages: Outages) -> None:
        self._question = question
        self._outages = outages
        self._candidacies = question.list_steps(*CANDIDACIES)
        self._wins = {step.detail["term"]: step for step in question.list_steps("become_leader")}
        self._contacts: dict[tuple[str, int], list[Step]] = {}
        """A server and a term → the steps in which it heard the leader of that term."""
        for step in question.list_steps(*LEADER_CONTACT_KINDS):
            if step.detail.get("term") == _read_actor(step)["term"]:
                self._contacts.setdefault((step.actor, step.detail["term"]), []).append(step)

    def find_win(self, term: int) -> Step | None:
        """Return the step in which a term got its leader."""
        return self._wins.get(term)

    def list_rounds(self, node: NodeFrame) -> list[Step]:
        """Return one candidacy for each round that has led to a server's term, oldest first."""
        if node["role"] == "pre_candidate":
            candidacy = self.find_last_candidacy(node["id"])
        else:
            candidacy = self._find_origin(node["term"], node["leader"] or node["id"])
        rounds = []
        while candidacy is not None:
            rounds.append(candidacy)
            old_term = _read_old_term(candidacy)
            if self._find_last_contact(candidacy) is not None:
                break
            candidacy = self._find_origin(old_term, candidacy.actor)
        if rounds and (first_try := self._find_first_try(rounds[-1])) is not rounds[-1]:
            rounds.append(first_try)
        return rounds[::-1]

    def find_last_candidacy(self, server: str) -> Step | None:
        """Return the step in which a server last asked for votes."""
        return max((step for step in self._candidacies if step.actor == server), default=None)

    def list_refusals(self, candidacy: Step) -> list[Step]:
        """Return the first refusal for each reason that a candidate has got since a candidacy."""
        refusals: dict[tuple[object, object], Step] = {}
        for step in self._question.list_steps("refuse_vote", "ignore_vote"):
            if step.index > candidacy.index and step.detail.get("to") == candidacy.actor:
                refusals.setdefault((step.detail.get("why"), self._read_request_term(step)), step)
        # On a slow network, a refusal can also answer an earlier attempt.
        return [step for (_, term), step in refusals.items() if term == candidacy.detail["term"]]

    def list_rivals(self, candidacy: Step) -> list[Step]:
        """Return all candidacies in the term of this one."""
        election = candidacy.kind, candidacy.detail["term"]
        return [step for step in self._candidacies if (step.kind, step.detail["term"]) == election]

    def list_waits(self, rounds: Sequence[Step]) -> Iterator[Wait]:
        """Yield the silence before these rounds, and the last rounds in which a quorum was within
        reach, but did not answer.
        """
        if not rounds:
            return
        # A rival that stands first may have deposed the leader.
        first_rival = self.list_rivals(rounds[0])[0]
        if silence := self._find_silence(rounds[0]) or self._find_silence(first_rival):
            yield silence
        for candidacy in rounds[-MAX_EXAMINED_ROUNDS:]:
            wait = self._find_vote_wait(candidacy)
            if wait is None or self._outages.find_before_quorum(wait.server, candidacy):
                continue
            peers = tuple(peer for peer in wait.peers if not self._find_outages(wait, peer))
            if peers:
                yield wait._replace(peers=peers)

    def list_interruptions(self, candidacy: Step) -> list[Outage]:
        """Return the outages that have begun during a round, and have kept votes away."""
        wait = self._find_vote_wait(candidacy)
        if wait is None:
            return []
        outages = (outage for peer in wait.peers for outage in self._find_outages(wait, peer))
        return [outage for outage in outages if outage.start > candidacy]

    def _find_vote_wait(self, candidacy: Step) -> Wait | None:
        """Return the wait for the voters that have not answered, if their answers matter."""
        question = self._question
        turns = question.list_steps(*ROUND_ENDS)
        own_turns = (step for step in turns if step.actor == candidacy.actor)
        end = next((step for step in own_turns if step > candidacy), None)
        if end is not None and (
            end.kind == "become_leader"
            or end.detail.get("why") == "a majority refused"
            or (candidacy.kind, end.kind) == ("become_pre_candidate", "become_candidate")
        ):
            return None
        steps = question.run[candidacy.index : end.index if end else question.step.index + 1]
        nodes = (frame_of(step)["nodes"][candidacy.actor] for step in steps)
        first_node = _read_actor(candidacy)
        answered = {
            name for node in nodes if node["term"] == first_node["term"] for name in node["votes"]
        }
        voters = dict.fromkeys(name for names in quorums(first_node) for name in names)
        peers = tuple(name for name in voters if name not in answered)
        end_us = end.time_us if end else question.time_us
        return Wait(candidacy.actor, peers, VOTES, candidacy, end or question.step, end_us)

    def _find_outages(self, wait: Wait, peer: str) -> list[Outage]:
        return self._outages.find_between(wait.server, peer, wait.first.time_us, wait.end_us)

    def list_forced_timers(self, candidacy: Step) -> list[Step]:
        """Return the lines of the script that have decided when a server asks for votes."""
        if self._question.script.find_line(candidacy.index):
            return [candidacy]
        own_steps = (step for step in self._candidacies if step.actor == candidacy.actor)
        last_try = max((step for step in own_steps if step < candidacy), default=None)
        resets = filter(None, [last_try, self._find_last_contact(candidacy)])
        return list(self._list_timer_faults(candidacy, max(resets, default=None)))

    def list_triggers(self, candidacy: Step, *, until: Step) -> list[Step]:
        """Return the steps because of which a server stopped waiting for a leader."""
        if self._question.script.find_line(candidacy.index):
            return []  # the script has let the timer expire
        if self._question.run[candidacy.index - 1].kind == "timeout_now":
            transfers = self._question.list_steps("transfer_leadership")
            return [step for step in transfers if step < candidacy][-1:]
        contact = self._find_last_contact(candidacy)
        timer_steps = list(self._list_timer_faults(candidacy, contact))
        if contact is None:
            return timer_steps
        silence = list(self._explain_silence(candidacy, contact, until))
        return silence + timer_steps or [contact]

    def list_slowdowns(self, server: str, start_us: int, end_us: int) -> list[Step]:
        """Return the line that has slowed a server's disk, if it was writing in a period."""
        run = self._question.run
        steps = (run.at(start_us), *run.between(start_us, end_us + 1))
        busy_steps = [
            step for step in steps if frame_of(step)["nodes"][server]["disk_busy_until_us"]
        ]
        lines = (find_slowdown(self._question, server, step.time_us) for step in busy_steps[-1:])
        return list(filter(None, lines))

    def _read_request_term(self, answer: Step) -> object:
        """Return the term of the request that a server answers in a step."""
        steps = (self._question.run[index] for index in range(answer.index, -1, -1))
        return next(step for step in steps if step.kind.startswith("receive_")).detail.get("term")

    def _find_silence(self, candidacy: Step) -> Wait | None:
        """Return the wait for a leader that was running and connected, if a timer has ended it."""
        contact = self._find_last_contact(candidacy)
        server = candidacy.actor
        cause = self._question.run[candidacy.index - 1]
        is_forced = self._question.script.find_line(candidacy.index) or cause.kind == "timeout_now"
        if contact is None or is_forced:
            return None
        leader = _name_leader(contact)
        step_down = self._find_step_down(contact, candidacy)
        places: list[str | Link] = [leader, server, (leader, server)]
        if self._outages.find_at(places, contact.time_us, candidacy.time_us):
            return None
        if step_down is None:
            return Wait(server, (leader,), HEARTBEAT, contact, candidacy, candidacy.time_us)
        return self.find_quorum_wait(step_down)

    def _find_step_down(self, contact: Step, candidacy: Step) -> Step | None:
        """Return the step in which the leader of a contact left its office, before a candidacy."""
        # Its last message can arrive after it has stepped down.
        win = self._wins.get(_read_old_term(candidacy), contact)
        step_downs = self._list_between(win, candidacy, "become_follower")
        return next((step for step in step_downs if step.actor == _name_leader(contact)), None)

    def find_quorum_wait(self, step_down: Step) -> Wait | None:
        """Return the last interval of CheckQuorum, if that has made a leader step down."""
        if step_down.detail.get("why") != "no majority was heard for an election timeout":
            return None
        run = self._question.run
        interval_us = run.parameters["config"]["election_ticks_min"] * run.parameters["tick_us"]
        first = run.at(max(step_down.time_us - interval_us, 0))
        peers = tuple(name for name in _read_actor(step_down)["voters"] if name != step_down.actor)
        return Wait(step_down.actor, peers, REPLIES, first, step_down, step_down.time_us)

    def _find_origin(self, term: int, server: str) -> Step | None:
        """Return a server's own candidacy in a term, or else the first one."""
        candidacies = [
            step
            for step in self._candidacies
            if step.kind == "become_candidate" and step.detail["term"] == term
        ]
        return min(candidacies, key=lambda step: step.actor != server, default=None)

    def _find_last_contact(self, candidacy: Step) -> Step | None:
        """Return the step in which a candidate last heard the leader of its old term, or led. If it
        has only voted for that leader, return the win.
        """
        term = _read_old_term(candidacy)
        win = self._wins.get(term)
        if win and win.actor == candidacy.actor:
            return win
        contacts = self._contacts.get((candidacy.actor, term), ())
        contact = max((step for step in contacts if step.index < candidacy.index), default=None)
        if contact is None and win and win < candidacy:
            voter = frame_of(win)["nodes"][candidacy.actor]
            return win if (voter["term"], voter["voted_for"]) == (term, win.actor) else None
        return contact

    def _find_first_try(self, candidacy: Step) -> Step:
        """Return the first of the PreVotes that have led up to a candidacy."""
        contact = self._find_last_contact(candidacy)
        return next(
            step
            for step in self._candidacies
            if (step.actor, _read_old_term(step)) == (candidacy.actor, _read_old_term(candidacy))
            and (contact is None or step.index > contact.index)
        )

    def _explain_silence(self, candidacy: Step, contact: Step, until: Step) -> Iterator[Step]:
        """Yield what has kept a leader's heartbeats from a server since their last contact."""
        server = candidacy.actor
        leader = _name_leader(contact)
        step_down = self._find_step_down(contact, candidacy)
        # An old leader's silence begins only when it stops leading.
        start_us = step_down.time_us if step_down and leader == server else contact.time_us
        outages = self._outages.find_at(
            [leader, server, (leader, server)], start_us, candidacy.time_us
        )
        yield from list_steps(outages, until=until)
        if outages:
            return
        if step_down is not None:
            yield step_down
            yield from list_steps(self._outages.find_before_quorum(leader, step_down), until=until)
            if leader not in _read_actor(step_down)["voters"]:
                yield from self._list_between(None, step_down, "propose_change")[-1:]
            return
        # A leader with a slow clock sends fewer heartbeats.
        drifts = self._list_between(None, candidacy, "clock_drift")
        last_drifts = [step for step in drifts if step.actor == leader][-1:]
        yield from (step for step in last_drifts if step.detail["ppm"] < 0)

    def _list_timer_faults(self, candidacy: Step, contact: Step | None) -> Iterator[Step]:
        """Yield the lines that have set the timer which ran out."""
        steps = self._list_between(None, candidacy, *TIMER_FAULTS)
        steps += self._list_between(contact, candidacy, *TIMER_RESETS)
        latest = {step.kind: step for step in steps if step.actor in ("", candidacy.actor)}
        return (step for step in latest.values() if step.detail.get("ppm") != 0)

    def _list_between(self, first: Step | None, last: Step, *kinds: str) -> list[Step]:
        indexes = range(first.index if first else 0, last.index)
        return [step for step in self._question.list_steps(*kinds) if step.index in indexes]


def _name_leader(contact: Step) -> str:
    return str(contact.detail.get("sender", contact.actor))


def _read_actor(step: Step) -> NodeFrame:
    return frame_of(step)["nodes"][step.actor]


def _read_old_term(candidacy: Step) -> int:
    """Return the term that a server had before it asked for votes."""
    node = _read_actor(candidacy)
    # In a group of one, a PreVote and the election that follows it share their frame.
    return node["term"] if node["role"] == "pre_candidate" else node["term"] - 1
