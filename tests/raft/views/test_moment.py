from k8sedu.raft.algorithm.messages import Entry, Message
from k8sedu.raft.frames import message_frame
from k8sedu.raft.sim import simulate
from k8sedu.raft.views.election.events import events
from k8sedu.raft.views.moment import (
    UNKNOWN_SERVER,
    Moment,
    describe_vote_count,
    hint,
    leader_of,
    log_position,
    sent_entries,
)
from k8sedu.trace import Frozen, Step


def test_facts_are_read_from_the_line_of_a_message() -> None:
    """A message's log position, entries and hint are read from its text."""
    message = Message(
        "append_entries",
        "n1",
        "n2",
        term=3,
        log_term=2,
        index=6,
        entries=(Entry(3, 7, "normal", "x=4"), Entry(3, 8)),
    )
    frame = message_frame(message, 1, sent_us=0, due_us=1, lost=False)
    assert log_position(frame) == (6, 2)
    assert sent_entries(frame) == [(7, 3), (8, 3)]
    refusal = Message(
        "append_entries_reply", "n2", "n1", term=3, index=6, reject=True, reject_hint=4
    )
    assert hint(message_frame(refusal, 2, sent_us=0, due_us=1, lost=False)) == 4


def test_an_event_finds_the_message_that_caused_it() -> None:
    """The caption of a vote can use the request, although the step does not name it."""
    trace = simulate(size=5, seed=7, duration_ms=400)
    for event in events(trace):
        if event.step.kind == "grant_vote":
            message = Moment.of(event.step, event.before, event.last.frame).message
            assert message is not None
            assert (message.kind, message.receiver) == ("request_vote", event.step.actor)
            assert message.sender == event.step.detail.to


def test_a_moment_without_frames_is_quiet() -> None:
    """Without frames, unknown servers are `UNKNOWN_SERVER`, and unknown messages are None."""
    moment = Moment.of(Step(0, 0, "grant_vote", "n1", Frozen(to="n2"), None), None, None)
    assert (moment.node, moment.message, leader_of(moment.after)) == (UNKNOWN_SERVER, None, None)


def test_a_joint_ballot_counts_both_groups() -> None:
    """During a joint configuration, the caption contains the votes of both groups."""
    node = UNKNOWN_SERVER.evolve(voters=("n1", "n4"), outgoing=("n1", "n2", "n3"))
    assert (
        describe_vote_count(node, frozenset({"n1", "n2"})).en == "1 of 2 new and 2 of 3 old voters"
    )
