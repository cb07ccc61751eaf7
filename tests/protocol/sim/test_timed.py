"""The timed simulation keeps time, and each fault does what its line says."""

import pytest
from click.testing import CliRunner

from k8sedu import protocol
from k8sedu.cli.play import command
from k8sedu.errors import K8sEduError
from k8sedu.protocol.examples import lock
from k8sedu.protocol.faults import FAULTS
from k8sedu.raft.faults import FAULTS as RAFT_FAULTS
from k8sedu.sim import Network
from k8sedu.trace import Trace


class Counter(protocol.Node):
    """Counts on disk and in memory, and tells node b every 100 ms."""

    durable = ("disk",)

    def __init__(self):
        self.disk = 0
        self.memory = 0

    def start(self):
        """Let only node a count."""
        if self.name == "a":
            self.set_timer("tick", 100)

    def on_tick(self):
        """Count, and tell b."""
        self.disk += 1
        self.memory += 1
        self.send("b", "count", self.disk)
        self.start()

    def on_count(self, _sender, count):
        """Remember the last count."""
        self.memory = count


def counted(*faults):
    """Return a run of 450 ms in which every message takes 10 ms."""
    system = protocol.System({"a": Counter(), "b": Counter()})
    return protocol.simulate(system, duration_ms=450, faults=faults, network=Network(delay_ms=10))


@pytest.mark.parametrize(
    ("faults", "arrivals_ms"),
    [
        ([], [110, 210, 310, 410]),
        (["at 150 crash b", "at 350 restart b"], [110, 410]),
        (["at 150 crash a", "at 220 restart a"], [110, 330, 430]),
        (["at 150 pause b until 350"], [110, 350, 350, 410]),
        (["at 150 pause a until 330"], [110, 340, 440]),
        (["at 150 pause b until 400", "at 160 resume b", "at 170 pause b"], [110]),
        (["at 150 pause b", "at 250 crash b", "at 260 restart b"], [110, 310, 410]),
        (["at 205 partition a until 350"], [110, 410]),
        (["at 0 block b to a"], [110, 210, 310, 410]),
        (["at 0 block a to b", "at 250 heal"], [310, 410]),
        (["at 150 loss 1 until 350"], [110, 410]),
        (["at 350 duplication 1"], [110, 210, 310, 410, 410]),
        (["at 205 drop 2"], [110, 310, 410]),
        (["at 0 drop_next count from a to b"], [210, 310, 410]),
        (["at 105 delay_message 1 by 150"], [210, 260, 310, 410]),
        (["at 30 timeout a"], [40, 140, 240, 340, 440]),
        (["at 30 set_timer a in 300 timer tick"], [340, 440]),
        (["at 0 set_timeout a from 200 to 200"], [210, 410]),
        (["at 50 clock_drift a -500000"], [160, 360]),
    ],
)
def test_a_fault_changes_when_messages_arrive(faults, arrivals_ms):
    """The arrivals are those that the lines imply."""
    assert [step.time_ms for step in counted(*faults).where("deliver")] == arrivals_ms


def test_a_crash_keeps_only_what_is_durable():
    """The frame shows the loss at the crash, not only at the restart."""
    (crash,) = counted("at 250 crash a").where("crash")
    node = crash.frame.nodes.a
    assert (node.status, node.variables, node.timers) == ("down", {"disk": 2, "memory": 0}, ())


def test_aligned_timers_fire_together_and_spread_ones_apart():
    """Both faults use the range of each random timer."""
    for line, due_ms in (
        ("align_timers", [150, 150, 150, 150]),
        ("spread_timers", [150, 200, 250, 300]),
    ):
        run = protocol.simulate("bully", duration_ms=10, faults=f"at 0 {line}")
        assert [step.detail.in_us / 1000 for step in run.where("set_timer")] == due_ms


def test_the_lines_are_those_of_raft():
    """A line has the same form as in Raft, apart from the optional name of a timer."""
    for name in FAULTS.kinds.keys() & RAFT_FAULTS.kinds.keys():
        assert FAULTS[name].usage().removesuffix(" [timer TEXT]") == RAFT_FAULTS[name].usage()


def test_the_seed_decides_the_run():
    """The same seed gives the same run, and another seed another one."""
    digests = [protocol.simulate("clocks", seed=seed)[1:] for seed in (1, 1, 2)]
    assert digests[0] == digests[1] != digests[2]


def test_a_run_ends_at_a_violation_and_reports_missing_progress():
    """A broken invariant is the last step. A progress condition is only noted at the end."""
    run = protocol.simulate(
        lock.system(fencing=False), faults="at 20 pause c1 until 400", network=Network(delay_ms=5)
    )
    assert (run[-1].kind, run[-1].detail.name) == ("violation", "no_stale_write")
    assert "highest" in protocol.simulate("bully", duration_ms=100)[-1].detail.unmet[0]
    assert protocol.simulate("bully", duration_ms=600)[-1].detail.unmet == ()


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("example bully\nat 5 crash n9", "names node 'n9'"),
        ("example bully\nat 5000 crash n1", "after the end"),
        ("example bully\nat 5 timeout n1 timer silenc", "no method on_silenc"),
        ("example bully\nat 5 snapshot n1", "unknown fault 'snapshot'"),
        ("example bully\nduration_ms long", "duration_ms is 'long'"),
        ("example bully\nsize 3", "sets 'size'"),
        ("example bully\noptions.size many", "size is 'many'"),
        ("example os", "the example 'os'"),
        ("seed 1", "no line 'example NAME'"),
    ],
)
def test_a_wrong_scenario_names_the_cause(text, cause):
    """Each mistake is one sentence."""
    with pytest.raises(K8sEduError, match=cause):
        protocol.run_scenario(f"system protocol\n{text}\n")


def test_a_scenario_runs_your_own_system():
    """It has Raft's settings for the network."""
    system = protocol.System({"a": Counter(), "b": Counter()})
    run = protocol.run_scenario("system protocol\nduration_ms 200\nslow_links.a-b 70\n", system)
    assert [step.time_ms for step in run.where("deliver")] == [170]


def test_play_opens_a_saved_run_and_a_scenario(tmp_path):
    """The file has the whole run, and no class of the user is needed to read it."""
    run = counted("at 150 crash a", "at 220 restart a")
    run.save(tmp_path / "run.jsonl")
    assert Trace.load(tmp_path / "run.jsonl") == run
    (tmp_path / "lock.scenario").write_text(
        "system protocol\nexample lock\noptions.fencing false\ndelay_ms 5\nat 20 pause c1 until 400\n",
        encoding="utf-8",
    )
    for name, words in (("run.jsonl", "Only disk survived"), ("lock.scenario", "with token 1")):
        result = CliRunner().invoke(command, [str(tmp_path / name), "--list-steps"])
        assert words in result.output
