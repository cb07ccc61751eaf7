"""The list of messages, also for runs from files and from the search."""

from dataclasses import replace

from k8sedu import Trace, etcd
from k8sedu.raft.views.messages.flights import list_flights
from k8sedu.trace import Frozen

READ = "at 0s timeout n1; at 1s c1: put a 1; at 2.1s c1: get a serializable"


def simulate_read(more=""):
    return etcd.simulate(f"{READ}; {more}", delay_ms=20, heartbeat_ms=500, duration="3s")


def test_a_saved_run_has_the_same_messages(tmp_path):
    """The reply to the read is in no frame's messages in flight."""
    run = simulate_read()
    run.save(tmp_path / "run.jsonl")
    assert any(step.frame.passed for step in run)
    assert list_flights(Trace.load(tmp_path / "run.jsonl")) == list_flights(run)


def test_an_older_run_gets_its_replies_from_its_steps():
    """Its frames have no `passed`, but the diagram still has the value that was read."""
    run = simulate_read()
    frames = (
        Frozen({key: step.frame[key] for key in step.frame if key != "passed"}) for step in run
    )
    steps = tuple(step._replace(frame=frame) for step, frame in zip(run, frames, strict=True))
    older = replace(run, steps=steps)
    assert [
        flight[:7] for flight in list_flights(older, start_us=2_100_000) if flight.receiver == "c1"
    ] == [flight[:7] for flight in list_flights(run, start_us=2_100_000) if flight.receiver == "c1"]
    assert "“a = 1”" in older.play("messages").film.frames[-1].scene.title.en


def test_a_reply_to_a_crashed_client_is_lost():
    """No step says so."""
    reply = list_flights(simulate_read("at 2.13s crash c1"), kinds=["client_reply"])[-1]
    assert (reply.end_us, reply.why_lost, reply.end_step) == (2_140_000, "receiver is down", None)


def test_a_reply_arrives_while_its_client_is_paused():
    """The step that handles it is later than its arrival."""
    reply = list_flights(simulate_read("at 2.13s pause c1 until 2.5s"), kinds=["client_reply"])[-1]
    assert (reply.end_us, reply.is_lost, reply.end_step.time_us) == (2_140_000, False, 2_500_000)
