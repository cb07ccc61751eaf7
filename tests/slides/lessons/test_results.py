from pathlib import Path

from k8sedu.markup.prose import plain
from k8sedu.slides.lessons.running import run_for_deck
from k8sedu.slides.structure import deck_of

TASK = """
<!-- cell {name}-cell -->
```python
{name} = 1
{rest}
```

<!-- step {name} -->
```python
from k8sedu import raft

lessons.task(TEXT, lambda size: size == 3{more}, on="{name}");
```
<!-- en -->
**Set {name}.**

solution: Three:
    ```python
    {name} = 3
    ```
done: Solved.
"""


def test_a_code_task_shows_the_result_of_its_solution(tmp_path: Path) -> None:
    """That is the new output of its cell, the run of its check, or what its author has chosen."""
    tasks = [
        TASK.format(name="a", rest="total = a * 111\ntotal + 1", more=""),
        TASK.format(name="b", rest="", more=" and raft.simulate(size=size, duration_ms=400)"),
        TASK.format(name="c", rest="c * 111", more=", slide=lambda size: size * 222"),
    ]
    path = tmp_path / "sizes.md"
    path.write_text("".join(["<!-- text title -->\n# Sizes\n", *tasks]), "utf-8")
    deck = deck_of(run_for_deck(path))
    last = {slide.title: slide.blocks for slide in deck.slides}
    assert deck.remarks == ()
    assert "334" in plain(last["Set a"][-1].html)
    assert last["Set b"][-2].kind == "film"
    assert plain(last["Set c"][-2].html) == "666"
