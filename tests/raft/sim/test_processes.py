"""Users' SimPy processes in runs of Raft and etcd."""

from functools import partial
from pathlib import Path
from random import Random
from typing import Any

import pytest
import simpy

from k8sedu import etcd, limits, raft
from k8sedu.errors import report_mistake
from k8sedu.host.endless_loops import LineLimit
from k8sedu.raft.sim.processes import Controls
from k8sedu.sim.processes import Events, ProcessError
from k8sedu.trace import Step, Trace

LINES = ("put a 1", "crash {}", "restart {}", "pause {}; put b 2", "resume {}", "timeout {}")


def observe(seen: list[Step], _: simpy.Environment, cluster: Controls) -> Events:
    """Collect every step."""
    while True:
        seen.append((yield cluster.wait_for()))


def meddle(rng: Random, env: simpy.Environment, cluster: Controls) -> Events:
    """Act at the times of script lines, of the other process, of any step, and in between."""
    while True:
        cluster.do(rng.choice(LINES).format(rng.choice(cluster.nodes)))
        tick = env.timeout(250_000 - env.now % 250_000)
        yield rng.choice([tick, tick | cluster.wait_for(), env.timeout(rng.uniform(0, 9_000))])


@pytest.mark.parametrize("seed", range(6))
@pytest.mark.parametrize("system", [raft, etcd], ids=["raft", "etcd"])
def test_a_run_needs_no_code_to_repeat(system: Any, seed: int, tmp_path: Path) -> None:
    """Processes see exactly the steps of the run, which its lines alone replay and fork."""
    settings = {"size": 3, "seed": seed, "duration": "2s", "clients": 1, "disk_ms": seed % 2}
    settings["delay_ms"] = seed % 3
    seen: list[Step] = []
    processes = [partial(observe, seen), *[partial(meddle, Random(seed))] * 2]
    script = "at 0 timeout n1; at 500 crash n1 until 750; at 1s pause n2 until 1250"
    run = system.simulate(script, processes=processes, **settings)
    assert len(run.parameters.faults) > 20
    assert seen == list(run)[:-1]
    assert system.simulate(run.parameters.faults, **settings).digest() == run.digest()
    assert system.run_scenario(system.scenario_of(run)).digest() == run.digest()
    run.save(tmp_path / "run.jsonl")
    with pytest.warns(UserWarning, match="processes do not run in this fork"):
        fork = Trace.load(tmp_path / "run.jsonl").fork("at 1s crash n3").fork("at 1500 restart n3")
    lines = [*run.parameters.faults, "at 1s crash n3", "at 1500 restart n3"]
    assert fork.digest() == system.simulate(lines, **settings).digest()


def test_an_observer_changes_nothing() -> None:
    """Without a command, the run gets no client."""
    seen: list[Step] = []
    run = etcd.simulate(duration="3s", clients=1, processes=partial(observe, seen))
    assert run == etcd.simulate(duration="3s", clients=1)
    assert [step[:5] for step in seen] == [step[:5] for step in run][:-1]


def test_a_client_reacts_to_a_reply() -> None:
    """A process writes twice what it has read, and then crashes the leader."""

    def double(_: simpy.Environment, cluster: Controls) -> Events:
        cluster.do("at 3s put a 21; get a")
        reply = yield cluster.wait_for("client_reply", command="get a")
        cluster.do(f"put a {2 * int(reply.detail.answer)}; get a")
        yield cluster.sleep("100ms")
        yield cluster.do(f"crash {cluster.leader}")
        assert cluster.leader is None

    run = etcd.simulate(duration="4s", processes=[double])
    first, second = run.where("client_reply", command="get a")
    assert second.detail.answer == "42"
    assert run.where("crash")[0].time_us == first.time_us + 100_000


def test_processes_start_and_interrupt_each_other() -> None:
    """SimPy's interrupts and return values work."""

    def child(env: simpy.Environment) -> Events:
        with pytest.raises(simpy.Interrupt) as caught:
            yield env.timeout(float("inf"))
        return caught.value.cause

    def parent(env: simpy.Environment, cluster: Controls) -> Events:
        process = env.process(child(env))
        yield cluster.sleep(5)
        process.interrupt("crash n2")
        cluster.do((yield process))

    assert raft.simulate(duration_ms=5, processes=[parent]).parameters.faults == ("at 5 crash n2",)


def test_an_unsafe_disk_does_not_end_the_processes() -> None:
    """The rehearsal checks the same invariants as the run."""

    def lose_writes(_: simpy.Environment, cluster: Controls) -> Events:
        yield cluster.do("unsafe_disk n2 loses 9; at 500 crash n2 until 600")

    seen: list[Step] = []
    run = raft.simulate(size=3, duration=900, processes=[lose_writes, partial(observe, seen)])
    assert run.where("writes_lost")
    assert seen == list(run)[:-1]


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("1 / 0", "ZeroDivisionError"),
        ("yield 100", "it yields 100, expected an event"),
        ("yield cluster.wait_for('become_leeder')", "did you mean .?become_leader"),
        ("yield cluster.wait_for(actor='n9')", "expected one of n1"),
        ("cluster.do('crash n9')", "names node 'n9'"),
        ("cluster.do('crash')", "is missing"),
        ("cluster.do('at 0 crash n1')", "is in the past"),
        ("env.run()", "already running"),
        ("while True: yield env.timeout(0.1)", "no time passes"),
        ("while env.now < 2_000: pass", "no time passes"),
        ("while True: yield past", "no time passes"),
        ("while True: env.timeout(5)", "no time passes"),
        ("while True: cluster.do('x=1')", "no time passes"),
        ("while not cluster.leader: pass", "no time passes"),
        ("while True: cluster.do('x=1'); yield cluster.wait_for()", "no time passes"),
    ],
)
def test_a_mistake_shows_its_line(line: str, message: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """A notebook prints the user's line and one sentence, also for an endless loop."""
    monkeypatch.setattr(limits.INSTANT_ACTIONS, "most", 100)
    monkeypatch.setattr(limits.PROCESS_LINES, "most", 300_000)
    # A coverage tool looks like a debugger, which would switch the limit off.
    monkeypatch.setattr("k8sedu.sim.processes.LineLimit", partial(LineLimit, allows_debugger=False))
    cell: dict[str, Any] = {"__name__": "__main__"}
    exec(f"def mine(env, cluster):\n yield (past := env.timeout(1_000))\n {line}", cell)
    with pytest.raises(ProcessError, match=f"at 1 ms: .*{message}") as caught:
        raft.simulate(processes=[cell["mine"]])
    assert report_mistake(caught.value)[-2].startswith("line 3, in mine")


@pytest.mark.parametrize("processes", [5, "crash n1", [lambda _: None], [lambda *_: None]])
def test_only_generator_functions_are_processes(processes: Any) -> None:
    """Anything else is refused in one sentence."""
    with pytest.raises(ProcessError, match=r"expected a (generator )?function"):
        raft.simulate(processes=processes)


def test_a_process_gets_the_reply_to_its_own_request() -> None:
    """That holds behind an equal request in the queue, and if the client gives up."""
    replies: list[Step] = []

    def read(_: simpy.Environment, cluster: Controls) -> Events:
        yield cluster.ask("at 3s put a 1")
        cluster.do("get a; put a 2")
        replies.append((yield cluster.ask("get a")))
        cluster.do("pause n1 n2 n3")
        replies.append((yield cluster.ask("get a")))

    etcd.simulate(processes=read, duration="6s", frames=False)
    assert (replies[0].detail.answer, replies[1].kind) == ("2", "client_gives_up")


def test_a_write_in_raft_ends_with_its_commit_or_its_failure() -> None:
    """There is no leader at first, and the last leader is deposed."""
    replies: list[Step] = []

    def write(_: simpy.Environment, cluster: Controls) -> Events:
        replies.append((yield cluster.ask("x=0")))
        replies.append((yield cluster.ask("at 1s x=1")))
        cluster.do("partition leader until 2s")
        replies.append((yield cluster.ask("x=2")))

    run = raft.simulate(processes=write, frames=False)
    assert [step.kind for step in replies] == ["client_request", "commit", "become_follower"]
    assert replies[1].detail["index"] == run.where(command="x=1")[0].detail["index"]


@pytest.mark.parametrize("line", ["crash n1", "watch a", "put a 1; get a"])
def test_only_one_request_has_a_reply(line: str) -> None:
    """Anything else is refused, instead of waiting forever."""

    def ask(_: simpy.Environment, cluster: Controls) -> Events:
        yield cluster.ask(line)

    with pytest.raises(ProcessError, match="use do"):
        etcd.simulate(processes=ask, duration="1s")


def test_a_fork_warns_if_a_process_could_still_react(tmp_path: Path) -> None:
    """A loaded run does so, too. After the end of the process, there is nothing to warn about."""

    def crash_once(_: simpy.Environment, cluster: Controls) -> Events:
        yield cluster.sleep("500ms")
        cluster.do("crash n1")

    endless = raft.simulate(processes=partial(observe, []), duration="1s")
    endless.save(tmp_path / "run.json")
    for run in (endless, Trace.load(tmp_path / "run.json")):
        with pytest.warns(UserWarning, match="processes do not run in this fork: from 1 s on"):
            run.fork(duration="2s")
    ended = raft.simulate(processes=crash_once, duration="1s")
    assert ended.fork("at 600 crash n2", duration="2s").duration_us == 2_000_000
    with pytest.warns(UserWarning, match="from 300 ms on"):
        ended.fork("at 300 crash n2")


def test_a_process_has_the_name_of_its_function() -> None:
    """SimPy takes the name from the generator, which the simulation wraps."""
    names = []

    def watchman(env: simpy.Environment, _: Controls) -> Events:
        names.append(env.active_process.name)
        yield env.timeout(1)

    raft.simulate(size=3, duration="10ms", processes=watchman)
    assert names == ["watchman"]
