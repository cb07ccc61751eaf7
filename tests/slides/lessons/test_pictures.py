from __future__ import annotations

from k8sedu import etcd
from k8sedu.course import sketch
from k8sedu.language import in_language
from k8sedu.slides.lessons.pictures import _end_at_answer


def test_the_last_slide_shows_the_answer() -> None:
    """An animation that opens in the middle of a command ends with the result of that command."""
    puts = "; ".join(f"put {key} 1" for key in "abcdeab")
    run = etcd.run_commands(f"{puts}; compaction 8; put z 1")
    player = sketch.open_at(run.play("trees"), run.where("pages_compact")[0].time_us)
    assert "compact" in in_language(_end_at_answer(player.film).frames[-1].scene.caption, "en")
