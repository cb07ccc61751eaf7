import pandas as pd

from k8sedu import etcd
from k8sedu.course import sketch
from k8sedu.language import localize, using_language
from k8sedu.slides.lessons.pictures import _drop_repeats, _end_at_answer, write_table
from k8sedu.stage import Circle, Frame
from k8sedu.stage.animation.lecture import lecture, picture


def test_the_last_slide_shows_the_answer() -> None:
    """An animation that opens in the middle of a command ends with the result of that command."""
    puts = "; ".join(f"put {key} 1" for key in "abcdeab")
    run = etcd.run_commands(f"{puts}; compaction 8; put z 1")
    player = sketch.open_at(run.play("trees"), run.where("pages_compact")[0].time_us)
    assert "compact" in localize(_end_at_answer(player.film).frames[-1].scene.caption, "en")


def test_a_lesson_captions_its_last_slide() -> None:
    """The caption is on the slide that ends the animation, and the page keeps its own."""
    run = etcd.run_commands("put a 1; put b 1; put c 1; put d 1")
    for time_us in (None, run.where("pages_append")[2].time_us):
        film = sketch.open_at(run.play("trees"), time_us, slide="Mine").film
        short = _end_at_answer(film)
        assert (short.lecture or short).frames[-1].scene.caption == "**Mine**"
        assert all("Mine" not in str(frame.scene.caption) for frame in film.frames)


def test_a_table_has_one_row_of_headings() -> None:
    """The name of the index stands above the index."""
    table = pd.DataFrame({"run": ["kill"], "lost": [9]}).set_index("run")
    head = write_table(table).partition("</thead>")[0]
    assert head.count("<tr") == 1
    assert head.index("<th>run") < head.index("<th>lost")


def test_a_table_has_headings_in_the_language_of_its_deck() -> None:
    """Known headings are translated, and the data is not."""
    table = pd.DataFrame({"run": ["leader"], "term": [7], "n1": [2]}).set_index("run")
    with using_language("zh"):
        html = write_table(table)
    assert all(f"<th>{label}<" in html for label in ("运行", "任期", "n1", "leader"))


def test_each_click_changes_something() -> None:
    """A step needs a new picture or a new caption."""
    steps = ((9, ""), (9, ""), (20, ""), (20, "Now"), (20, "Now"))
    frames = [
        Frame(time_us, "step", "", picture([Circle("a", 50, 50, r)], caption), is_key=True)
        for time_us, (r, caption) in enumerate(steps)
    ]
    assert [frame.time_us for frame in _drop_repeats(lecture("A", frames)).frames] == [0, 2, 3]
