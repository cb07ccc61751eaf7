"""The two ways to lose a watch, and the two options that prevent them.

The expected behavior is that of etcd 3.6.6's source. A cluster of etcd 3.4.16 did the same.
"""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from k8sedu import Trace, etcd
from k8sedu.sim.scenario import parse
from k8sedu.sim.settings import SettingWarning

START = "at 0 timeout n2; at 1s c1: use n2; at 1s c2: use n1; at 2s c2: watch a; at 3s c1: put a 1"
CUT_OFF = f"{START}; at 4s isolate n1; at 5s c1: put a 2"
QUIET = f"{START}; c1: put b 1; c1: put b 2; c1: put b 3; c1: compact 5; at 8s crash n1"


def simulate(script, **options):
    """Run a script with these options for its clients."""
    return etcd.simulate(script, clients=etcd.Clients(**options), duration="14s")


def list_revisions(run, watch=1):
    """Return the revisions that a watch has received."""
    steps = run.where("watch_event", watch=watch)
    return [revision for step in steps for *_, revision in step.detail.events]


def test_a_watch_stays_with_a_member_without_a_leader():
    """It receives the missed write only when that member is back."""
    run = simulate(CUT_OFF)
    assert list_revisions(run) == [2]
    assert not run.where("watch_reconnect")
    assert list_revisions(run.fork("at 10s heal")) == [2, 3]


def test_a_watch_that_requires_a_leader_moves_after_three_election_timeouts():
    """The real cluster ended it 4.5 s after the cut; the member notices the loss after 1 to 2 s."""
    run = simulate(CUT_OFF, requires_leader=True)
    (move,) = run.where("watch_reconnect")
    assert 7_000 <= move.time_ms <= 9_100
    assert (move.detail.why, list_revisions(run)) == ("etcdserver: no leader", [2, 3])


def test_a_watch_that_requires_a_leader_survives_an_election():
    """The member is without a leader for only one look."""
    run = simulate(f"{START}; at 4s crash n2; at 9s c1: use n3; c1: put a 2", requires_leader=True)
    assert (list_revisions(run), run.where("watch_reconnect")) == ([2, 3], ())


def test_a_new_watch_that_requires_a_leader_waits_for_one():
    """The first watch is refused, and the second one gets through before the client has moved."""
    script = "at 0.1s watch a; at 0.5s timeout n1; at 0.9s watch b; at 3s put a 1; put b 1"
    run = simulate(script, requires_leader=True)
    assert len(run.where("watch_reconnect")) == 1
    assert (list_revisions(run, 1), list_revisions(run, 2)) == ([2], [3])
    assert run.play("messages", end="2s").captions()


@pytest.mark.parametrize(("requests_progress", "first"), [(False, 3), (True, 6)])
def test_a_quiet_watch_survives_a_compaction_only_with_progress(requests_progress, first):
    """Its last event has revision 2, and the store is compacted at 5."""
    run = simulate(QUIET, requests_progress=requests_progress)
    assert run.where("watch_reconnect")[0].detail.watches == ((1, first),)
    assert bool(run.where("watch_canceled")) == (not requests_progress)


def test_the_options_travel_with_a_run(tmp_path):
    """A scenario and a saved run repeat it."""
    run = simulate(CUT_OFF, requires_leader=True, requests_progress=False)
    assert etcd.run_scenario(parse(etcd.scenario_of(run).format())).digest() == run.digest()
    run.save(tmp_path / "run.json")
    assert Trace.load(tmp_path / "run.json").fork("").digest() == run.digest()


def test_a_wrong_or_useless_option_is_reported():
    """A text would otherwise count as True."""
    with pytest.raises(etcd.sim.ClientsError, match="requires_leader is 'no', expected True or"):
        simulate(CUT_OFF, requires_leader="no")
    with pytest.warns(SettingWarning, match="no client watches a key"):
        simulate("put a 1", requests_progress=True)


@pytest.mark.parametrize(
    ("script", "options", "state", "causes", "title"),
    [
        (
            CUT_OFF,
            {},
            "watches a on n1, gets no events after revision 2 because n1 has no leader,"
            " stays there because requires_leader is off",
            ["partition"],
            "1 watcher: c2 is still on n1, which has no leader",
        ),
        (
            CUT_OFF,
            {"requires_leader": True},
            "watches a on n2, requires a leader, its watch was stalled earlier",
            ["partition"],
            "1 watcher: events arrive in order, none twice",
        ),
        (
            QUIET,
            {},
            "has lost its watch",
            ["compact", "crash", "watch_reconnect", "watch_canceled"],
            "1 watcher: a compaction ended a watch",
        ),
        (
            QUIET,
            {"requests_progress": True},
            "watches a on n2, requests progress to advance a quiet watch",
            [],
            "1 watcher: events arrive in order, none twice",
        ),
    ],
)
def test_explain_and_the_chart_say_what_became_of_a_watch(script, options, state, causes, title):
    """Both name a loss, and neither invents one."""
    run = simulate(script, **options)
    explanation = run.explain("c2")
    assert str(explanation).splitlines()[0].endswith(f"without an open request, {state}")
    steps = [cause.step for cause in explanation.causes if cause.step is not None]
    assert [run[step].kind for step in steps] == causes
    assert run.plot("watches").get_title("left") == title


FAULTS = st.sampled_from(
    [f"{verb} {name} until END" for verb in ("crash", "isolate", "pause") for name in ("n1", "n2")]
)


@settings(max_examples=12)
@given(st.lists(FAULTS, max_size=3), st.booleans(), st.booleans(), st.integers(0, 99))
def test_every_watch_catches_up_after_the_faults(faults, requires_leader, requests_progress, seed):
    """Without a compaction, the options decide only when the events arrive."""
    lines = [
        f"at {1 + 2 * number}s {fault.replace('END', f'{6 + 2 * number}s')}"
        for number, fault in enumerate(faults)
    ]
    writes = [f"at {second}s c1: put a {second}" for second in range(2, 12, 3)]
    clients = etcd.Clients(requires_leader=requires_leader, requests_progress=requests_progress)
    script = ["at 0 c2: watch a from 1", *lines, *writes]
    run = etcd.simulate(script, clients=clients, seed=seed, duration="22s")
    newest = max(node.revision for node in run[-1].frame.nodes.values())
    assert list_revisions(run) == list(range(2, newest + 1))


def test_a_watch_leaves_a_spare_that_has_crashed():
    """A spare is not among the members that the client knows."""
    script = "at 0 timeout n1; at 1s c1: use n4; c1: watch a; at 2s crash n4"
    (move,) = etcd.simulate(script, spares=1, duration="7s").where("watch_reconnect")
    assert (move.detail.left, move.detail.to) == ("n4", "n1")


def test_a_watch_leaves_a_member_that_is_removed():
    """A real member exits then."""
    run = simulate(f"{START}; at 4s remove n1; at 6s c1: put a 2")
    assert list_revisions(run) == [2, 3]
    assert run.play("messages", start="4s", end="7s").captions()
