"""A history that is continued after a fork equals one that reads the whole run."""

import pytest

from k8sedu import etcd
from k8sedu.etcd.views.member import beats


@pytest.mark.parametrize("fork_ms", [0, 530, 1_015, 1_900])
def test_a_continued_history_equals_a_new_one(fork_ms, monkeypatch):
    """The first run's future, with its commits, leaves nothing behind."""
    monkeypatch.setattr(beats, "CHECKPOINT_STEPS", 7)
    writes = "at 0 timeout n1; at 0.5s c1: put a 1; at 1s c1: put a 2; at 2s c1: put a 3"
    run = etcd.simulate(writes, duration="4s", disk_ms=10, snapshot_count=3)
    fork = run.fork(f"at {fork_ms}ms crash n1 n2 n3; at 2.2s restart n1 n2 n3")
    first = beats.History(run, "n1")
    continued = first.after(fork, fork_ms * 1_000)
    whole = beats.History(fork, "n1")
    assert continued.beats == whole.beats
    assert vars(continued.commits) == vars(whole.commits)
    assert first.beats == beats.History(run, "n1").beats
