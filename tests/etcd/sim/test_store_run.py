"""A cluster's run as the run of one store."""

from k8sedu import etcd
from k8sedu.etcd.sim.store_run import store_run

SCRIPT = """
at 0 timeout n1; at 0 use n1; at 100 grant 7 2; at 200 put a 1 lease 7; at 300 watch a
at 400 get a; at 500 get a at 9; at 600 crash n3 until 700; at 800 time_to_live 7; at 900 defrag
"""


def test_each_request_of_the_store_ends_at_its_time_in_the_cluster() -> None:
    """A write counts once, when the leader applies it. Crashes stand between the requests."""
    run = store_run(etcd.simulate(SCRIPT, delay_ms=1, duration="3s", frames=False))
    ends_ms = [step.time_ms for step in run if step.kind in ("answer", "refused")]
    assert dict(zip(run.parameters.lines, ends_ms, strict=True)) == {
        "grant 7 2": 103,
        "put a 1 lease 7": 203,
        "watch a": 301,
        "get a": 404,
        "get a at 9": 504,
        "defrag": 902,
        "revoke 7": 2_502,
    }
    (crash,) = run.where("crash", member="n3")
    neighbors = run[crash.index - 1 : crash.index + 3]
    assert [step.kind for step in neighbors] == ["refused", "crash", "restart", "ask"]
    assert crash.time_ms == 600
    assert [fault.kind for fault in run[0].detail.faults][-2:] == ["crash", "restart"]
    times_us = [step.time_us for step in run]
    assert times_us == sorted(set(times_us))


def test_a_crash_after_the_last_request_ends_the_run() -> None:
    """No request is left to put it before."""
    script = "at 0 timeout n1; at 100ms put a 1; at 200ms crash n1"
    assert store_run(etcd.simulate(script, size=1, frames=False))[-1].kind == "crash"
