import random
import re

import pytest

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.counterexamples.schedule_trace import record_schedule
from k8sedu.raft.drivers.group import CONFIG, Group
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.parameters import Clients
from k8sedu.raft.sim import simulate
from k8sedu.raft.views.election.events import events
from k8sedu.raft.views.election.film import film
from k8sedu.raft.views.moment import Past
from k8sedu.raft.views.narration.captions import CAPTIONS, caption, telling
from k8sedu.sim import faults as make
from k8sedu.sim.faults import Fault
from k8sedu.sim.network import Network
from k8sedu.trace import Frozen, Step, Trace

HOLES = re.compile(r"\{|\}|None|Frozen|Words\(|\bn\?|nan")
UNTRANSLATED = re.compile("term|leader|follower|candidate|index|commit|log|snapshot")
CHINESE = re.compile(r"[\u4e00-\u9fff]")


def some_faults(generator: random.Random, names: tuple[str, ...]) -> list[Fault]:
    """Generate a plan with random faults of every kind."""

    def at() -> float:
        return generator.randrange(200, 2_900)

    def node() -> str:
        return generator.choice(names)

    makers = (
        lambda: make.crash(node(), at_ms=at()),
        lambda: make.restart(node(), at_ms=at()),
        lambda: make.pause(node(), at_ms=at()),
        lambda: make.resume(node(), at_ms=at()),
        lambda: make.partition([generator.sample(names, 2)], at_ms=at()),
        lambda: make.block(sender=names[0], receiver=names[1], at_ms=at()),
        lambda: make.heal(at_ms=at()),
        lambda: make.timeout(node(), at_ms=at()),
        lambda: make.set_timer(node(), in_ms=40, at_ms=at()),
        lambda: make.request(f"y={generator.randrange(9)}", at_ms=at()),
        lambda: make.request("y=1", node=node(), at_ms=at()),
        lambda: make.transfer(node(), at_ms=at()),
        lambda: make.change(generator.sample(names, 3), at_ms=at()),
        lambda: make.change(names[:2], learners=names[2:4], at_ms=at()),
        lambda: make.snapshot(node(), at_ms=at()),
        lambda: make.slow_disk(node(), write_ms=3, at_ms=at(), until_ms=2_950),
        lambda: make.clock_drift(node(), ppm=50_000, at_ms=at()),
        lambda: make.loss(0.2, at_ms=at(), until_ms=2_950),
        lambda: make.duplication(0.2, at_ms=at(), until_ms=2_950),
        lambda: make.reordering(on=False, at_ms=at()),
        lambda: make.drop(generator.randrange(400), at_ms=at()),
        lambda: make.delay_message(generator.randrange(400), by_ms=5, at_ms=at()),
        lambda: make.align_timers(at_ms=at()),
        lambda: make.spread_timers(at_ms=at()),
    )
    return sorted((generator.choice(makers)() for _ in range(24)), key=lambda fault: fault.at_us)


def wild_run(seed: int) -> Trace:
    """Return a run with many random faults."""
    generator = random.Random(f"captions {seed}")
    size, spares = generator.choice((1, 2, 3, 4, 5, 5, 7)), generator.choice((2, 3))
    names = tuple(f"n{number}" for number in range(1, size + spares + 1))
    config = Config(pre_vote=seed % 2 == 1, check_quorum=seed % 3 == 1)
    network = Network(delay_ms=(0.5, 12), loss=0.03 * (seed % 4), duplication=0.1)
    return simulate(
        size=size,
        spares=spares,
        seed=seed,
        duration_ms=3_000,
        faults=some_faults(generator, names),
        clients=Clients(seed % 3),
        network=network,
        config=config,
    )


@pytest.fixture(scope="module")
def wild_runs() -> list[Trace]:
    """Return a dozen runs that contain nearly every kind of event."""
    return [wild_run(seed) for seed in range(14)]


def test_every_step_of_every_run_has_a_sentence_of_its_own(wild_runs: list[Trace]) -> None:
    """In random runs, every step has a specific caption instead of the default one."""
    met = frozenset(step.kind for trace in wild_runs for step in trace)
    assert met <= CAPTIONS.keys() | FAULTS.index_by_step().keys()
    assert len(met) >= 45, "the runs are too tame to say so"


def test_captions_speak_both_languages_and_leave_no_holes(wild_runs: list[Trace]) -> None:
    """Every caption has both languages, an emphasised part, and no missing value."""
    for trace in wild_runs:
        past = Past.of(trace)
        for event in events(trace):
            words = caption(event.step, event.before, event.last.frame, past)
            where = f"seed {trace.seed}, step {event.step.index} ({event.step.kind}): {words}"
            assert words.en != words.zh, where
            assert CHINESE.search(words.zh), where
            assert not CHINESE.search(words.en), where
            assert not UNTRANSLATED.search(words.zh), where
            assert all(
                text.count("**") == 2 and not HOLES.search(text) and "  " not in text
                for text in words
            ), where
            assert (words.en.rstrip("*")[-1], words.zh.rstrip("*")[-1]) == (".", "。"), where


def test_no_caption_is_longer_than_110_letters(wild_runs: list[Trace]) -> None:
    """A caption can be read while the animation plays."""
    shown = (event for trace in wild_runs for event in events(trace))
    texts = {caption(e.step, e.before, e.last.frame).en.replace("**", "") for e in shown}
    assert sorted(text for text in texts if len(text) > 110) == []


def test_no_rule_is_called_off_while_all_hold(wild_runs: list[Trace]) -> None:
    """Captions about disabled rules do not appear in a run with all rules."""
    for trace in wild_runs:
        for event in events(trace):
            words = caption(event.step, event.before, event.last.frame)
            assert "switched off" not in words.en, (
                f"seed {trace.seed}, step {event.step.index}: {words.en}"
            )


def test_captions_need_no_frames(wild_runs: list[Trace]) -> None:
    """A step without a frame still has a caption."""
    for step in wild_runs[1]:
        bare = caption(step._replace(frame=None))
        assert bare.en
        assert bare.zh


def test_a_broken_promise_is_named() -> None:
    """The caption of a violation contains the name and the description of the invariant."""
    step = Step(
        9,
        5,
        "violation",
        "n1",
        Frozen(invariant="election_safety", message="n1 leads term 2, but n2 did already."),
        None,
    )
    assert (
        caption(step).en == "**Election safety is violated:** n1 leads term 2, but n2 did already."
    )
    assert caption(step).zh.startswith("**违反了 Election safety（")


def test_the_most_telling_step_speaks_for_all() -> None:
    """If an event has several steps, the most important one determines the caption: a granted vote,
    not the request; a new leader, not the vote.
    """
    steps = [
        Step(i, 5, kind, "n1", Frozen(), None)
        for i, kind in enumerate(("receive_request_vote", "become_follower", "grant_vote"))
    ]
    assert telling(steps[::2]).kind == "grant_vote"
    assert telling(steps).kind == "become_follower"
    assert (
        telling(
            [
                Step(0, 5, "receive_request_vote_reply", "n1", Frozen(), None),
                Step(1, 5, "become_leader", "n1", Frozen(), None),
            ]
        ).index
        == 1
    )


def all_told(trace: Trace) -> str:
    """Return all captions of a run."""
    return "\n".join(
        caption(event.step, event.before, event.last.frame).en for event in events(trace)
    )


def test_captions_stay_true_when_rules_are_switched_off() -> None:
    """With a disabled rule, each caption describes its actual effect, and never calls an unsafe
    state safe.
    """
    behind = simulate(
        size=3,
        seed=1,
        duration_ms=60,
        logs={"n1": (1,), "n2": (1, 1), "n3": (1, 1)},
        check=False,
        rules=Rules.without("election_restriction"),
        faults=["at 20 timeout n1"],
    )
    assert "although n1’s log (index 1, term 1) is behind its own (index 2, term 1)" in all_told(
        behind
    )
    twice = simulate(
        size=3,
        seed=7,
        duration_ms=60,
        network=Network(delay_ms=(4, 6)),
        check=False,
        rules=Rules.without("one_vote_per_term"),
        faults=["at 20 timeout n1", "at 21 timeout n2"],
    )
    assert "votes a second time in term 1" in all_told(twice)
    few = simulate(
        size=5, seed=7, duration_ms=300, check=False, rules=Rules.without("majority_size")
    )
    assert "not a majority" in all_told(few)
    assert "which is not a majority" in all_told(few)
    early = simulate(
        size=3,
        seed=1,
        duration_ms=200,
        logs={"n1": (1, 2), "n2": (1,), "n3": (1,)},
        check=False,
        faults=["at 20 timeout n1"],
        rules=Rules.without("commit_only_own_term", "no_op_on_election"),
    )
    assert "Index 2 is committed too early" in all_told(early)
    torn = simulate(
        size=3,
        seed=1,
        duration_ms=60,
        logs={"n1": (1, 1, 2), "n2": (1,), "n3": (1,)},
        check=False,
        rules=Rules.without("log_consistency_check"),
        faults=["at 20 timeout n1"],
    )
    assert "the check is switched off" in all_told(torn)


def test_a_timeout_has_a_length_only_if_the_server_has_waited_that_long(
    wild_runs: list[Trace],
) -> None:
    """The length is the time since the timer was set, except for the drift of a clock. A timer is
    said to be expired by hand only at the time of that fault.
    """
    measured = forced = 0
    for trace in wild_runs:
        timers: dict[str, tuple[object, int]] = {}
        for event in events(trace):
            step, text = event.last, caption(event.step, event.before, event.last.frame).en
            if found := re.search(r"ran out after ([\d.]+) ms", text):
                waited_ms = (step.time_us - timers[step.actor][1]) / 1000
                assert float(found[1]) == pytest.approx(waited_ms, rel=0.06, abs=1), text
                measured += 1
            if "expired by hand" in text:
                assert step.time_us % 1000 == 0
                forced += 1
            for name, node in step.frame.nodes.items():
                if name not in timers or timers[name][0] != node.timer_due_us:
                    timers[name] = node.timer_due_us, step.time_us
    assert measured > 20
    assert forced > 0


@pytest.mark.parametrize("kind", ["request_vote", "pre_vote"])
def test_no_caption_of_a_schedule_has_a_duration(kind: str) -> None:
    """Its clock is nominal: for a first timeout, a second try and a heartbeat alike."""
    config = CONFIG._replace(pre_vote=kind == "pre_vote")
    rounds = [
        f"deliver {each} n1->n2\ndeliver {each}_reply n2->n1"
        for each in dict.fromkeys([kind, "request_vote"])
    ]
    first = ["timeout n1", f"drop {kind} n1->n2", "timeout n1"]
    last = ["heartbeat n1", "deliver heartbeat n1->n2", "timeout n2"]
    trace = record_schedule("\n".join([*first, *rounds, *last]), lambda: Group(config=config))
    captions = [frame.scene.caption for frame in film(trace).frames]
    assert any("resets its election timer" in words.en for words in captions)
    assert any("its timer ran out" in words.en for words in captions)
    assert not [words for words in captions if re.search(r"\d ms|毫秒", words.en + words.zh)]
