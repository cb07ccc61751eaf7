"""A task's verdict follows the current attempt, and its point is given once."""

import pytest

from k8sedu.course import lessons
from k8sedu.course.steps.forms import StepError
from k8sedu.course.steps.progress import Progress
from k8sedu.course.steps.tasks import Task

TEXT = """Make it five.
hint: Count.
solution:
```python
size = 5
```
not yet: Too few.
not yet even: An even size is no better.
done: {size} will do."""


def check_size(size):
    return lessons.verdict(size >= 5, size=size) if size % 2 else "even"


@pytest.fixture
def progress(tmp_path, monkeypatch):
    monkeypatch.setattr(Progress, "is_on", True)
    return Progress(tmp_path, "sizes", step="five")


def attempt(task, **names):
    task.names = names
    task.look()
    return task.card.state


@pytest.mark.parametrize(
    ("names", "verdict", "reply"),
    [
        ({"size": 7}, "right", "7 will do."),
        ({"size": 3}, "open", "Too few."),
        ({"size": 6}, "open", "An even size"),
        ({"size": None}, "open", "The check stopped: TypeError"),
        ({}, "open", "must define"),
    ],
)
def test_only_a_passed_check_solves_a_task(progress, names, verdict, reply):
    """The name of a reply, an error and a missing variable do not."""
    task = Task(TEXT, check_size, "size", progress)
    state = attempt(task, **names)
    assert state["verdict"] == verdict
    assert reply in state["reply"]
    assert task.is_done == progress.is_solved("five") == (verdict == "right")


def test_the_point_outlasts_wrong_attempts_and_the_kernel(progress):
    """Listeners hear only of the first success."""
    task = Task(TEXT, check_size, "size", progress)
    solved_with = []
    task.listeners.append(lambda: solved_with.append(task.judged))
    task.run = int
    assert [attempt(task, size=size)["done"] for size in "3537"] == [False, True, True, True]
    assert solved_with == [5]
    assert Task(TEXT, check_size, "size", progress).is_done


@pytest.mark.parametrize(
    ("text", "size", "problems"),
    [
        (TEXT, 3, []),
        (TEXT, 7, ["is already solved before the reader begins"]),
        (TEXT.replace("= 5", "= 3"), 1, ["is not solved by its own solution"]),
        (TEXT.replace("hint: Count.\n", ""), 3, ["has no hint"]),
    ],
    ids=["sound", "solved", "unsolvable", "no hint"],
)
def test_an_author_hears_of_a_task_that_does_not_work(progress, text, size, problems):
    """The task is tried once, as a reader would."""
    task = Task(text, check_size, "size", progress)
    task.names = {"size": size}
    assert task.problems == [f"'Make it five.' {problem}" for problem in problems]


def test_a_task_needs_words_for_its_success(progress):
    """A solution alone is not enough."""
    with pytest.raises(StepError, match="needs the parts"):
        Task(TEXT.partition("done:")[0], check_size, "size", progress)
