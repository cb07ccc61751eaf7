"""Drawing that would exhaust the memory stops with one sentence."""

import os
import subprocess
import sys
from itertools import count

import pytest

from k8sedu import limits
from k8sedu.host import memory_guard
from k8sedu.stage import Document, Frame, Player, Scene
from k8sedu.stage.animation import frame_memory
from k8sedu.stage.animation.document import FramesOnDemand

UNDER_A_CAP = """
import resource
resource.setrlimit(resource.RLIMIT_AS, (512 << 20, 512 << 20))
from k8sedu import limits, raft
run = raft.simulate(duration="120s", clients=raft.Clients(1))
player = run.play()
print(player._repr_mimebundle_()[0]["text/plain"])
try:
    player.save("whole.html")
except limits.LimitError as error:
    print(error)
run.play(start="10s", end="15s").save("part.html")
"""


def open_player(*, fails_at=None):
    def draw(step):
        if step == fails_at:
            raise MemoryError
        return Frame(step, "tick", "", Scene(shapes=()))

    return Player(Document(title="", frames=FramesOnDemand(range(1_000), draw)))


@pytest.mark.parametrize("suffix", ["html", "svg", "pdf"])
def test_a_memory_error_becomes_a_sentence(tmp_path, suffix):
    """The frames are freed, so that there is room to follow the advice."""
    player = open_player(fails_at=500)
    with pytest.raises(limits.LimitError, match="start= and end="):
        player.save(tmp_path / f"run.{suffix}")
    assert not player.film.frames.drawn
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(("spare_mib", "most_mib"), [(10, 2_048), (2_048, 10)])
def test_drawing_stops_before_the_memory_is_full(monkeypatch, spare_mib, most_mib):
    """A control group would kill the process without a MemoryError."""
    monkeypatch.setattr(memory_guard, "MEASURE_EVERY_S", 0)
    monkeypatch.setattr(memory_guard, "resident_bytes", count(1, 20 * limits.MIB).__next__)
    monkeypatch.setattr(memory_guard, "spare_bytes", lambda: spare_mib * limits.MIB)
    monkeypatch.setattr(limits.MEMORY, "most", most_mib)
    with pytest.raises(limits.LimitError, match="start= and end="):
        open_player().to_html()


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="other systems do not enforce this cap")
def test_two_busy_minutes_under_a_cap_of_512_mb(tmp_path):
    """The run appears, saving all of it is refused, and saving a part then works."""
    environment = os.environ | {"OPENBLAS_NUM_THREADS": "1"}  # each thread reserves addresses
    command = [sys.executable, "-c", UNDER_A_CAP]
    printed = subprocess.check_output(command, cwd=tmp_path, env=environment, encoding="utf-8")
    summary, *_, error = printed.splitlines()
    assert summary.endswith("key steps")
    assert error == frame_memory.word_drawing_error(memory_guard.NEAR_CAP)
    assert [path.name for path in tmp_path.iterdir()] == ["part.html"]
