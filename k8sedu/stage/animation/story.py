"""The one rule for which steps of a run a picture shows.

Every line that the user wrote is shown with its result, as is every change of leader and every
outcome, each with its cause. Repetitions fold into one step with a count. Details fill up to about
ten steps. The last step says how the run ended, and why.

A view only says what each moment is. The chosen steps are its slides, the pauses of its page
(`Frame.is_key`), and the labels of its charts.

Here, a *line* is a command in the user's script, and a `number` is a position in the sorted points.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Literal, NamedTuple

from k8sedu.language import Words, plural, say
from k8sedu.stage.animation.lecture import MAX_LECTURE_STEPS, shorten_to_bold_part

type Role = Literal["opening", "line", "leader", "outcome", "detail", "ending"]

FEWEST_REPEATS = 3
LONGEST_CYCLE = 4
"""How many topics can take turns in one repetition, as a crash, an election and a restart do."""
MAX_DETAILS_PER_TOPIC = 2
"""More details of one topic would show nothing new."""


class Point(NamedTuple):
    """One thing that a view can say about a run."""

    place: int
    """The number of the moment in the view's own list. Several points can share a moment."""
    role: Role
    caption: Words
    topic: str = ""
    """Points of one topic repeat each other. Without a topic, only equal captions do."""
    subject: str = ""
    """What a line shares with its result, if the result's caption can stand for both."""
    skipped: int = 0
    """How many earlier points of the same topic are folded into this one."""
    cause: int | None = None
    """The place of a detail without which this point cannot be understood."""

    @property
    def full_caption(self) -> Words:
        """The caption with the count. The first point of the topic has already given the reason."""
        if not self.skipped:
            return self.caption
        return say(
            "{head} ({steps} skipped)",
            "{head}（略过 {count} 个类似步骤）",
            head=shorten_to_bold_part(self.caption),
            steps=plural(self.skipped, "similar step"),
            count=self.skipped,
        )


def choose_steps(points: Sequence[Point], *, aim: int = MAX_LECTURE_STEPS) -> list[Point]:
    """Return the points to show, in order. There are more than `aim` if the rule needs them.

    >>> puts = [Point(n, "line", Words(f"**put {n}**", f"**put {n}**"), "put") for n in range(30)]
    >>> [point.full_caption.en for point in choose_steps(puts)]
    ['**put 0**', '**put 29.** (28 similar steps skipped)']
    """
    ordered = sorted(points, key=lambda point: point.place)
    # The position of each selected point → the number of points that are folded into it.
    selected, result_by_line = _select_required(ordered, aim)
    details = [number for number, point in enumerate(ordered) if point.role == "detail"]
    # A folded point repeats an earlier one, which has already shown the cause.
    causes = {ordered[number].cause for number, count in selected.items() if not count}
    selected |= {number: 0 for number in details if ordered[number].place in causes}
    # Any free steps go first to dropped lines whose result is shown unfolded, and then to details.
    lines = [line for line, result in result_by_line.items() if selected.get(result) == 0]
    optional = [n for n in (*lines, *_interleave_topics(ordered, details)) if n not in selected]
    free_steps = max(aim - len(selected), 0)
    selected |= dict.fromkeys(optional[:free_steps], 0)
    return [ordered[number]._replace(skipped=selected[number]) for number in sorted(selected)]


def _select_required(points: Sequence[Point], aim: int) -> tuple[dict[int, int], dict[int, int]]:
    """Select all points but the details. If they are too many, drop each line that its result can
    stand for, and then fold repetitions.

    Return, by position, the fold count of each selected point, and the result of each dropped line.
    """
    required = [number for number, point in enumerate(points) if point.role != "detail"]
    result_by_line: dict[int, int] = {}
    if len(required) > aim:
        result_by_line = {
            line: result
            for line, result in pairwise(required)
            if _is_result_of(points[result], points[line])
        }
        required = [number for number in required if number not in result_by_line]
    if len(required) <= aim:
        return dict.fromkeys(required, 0), result_by_line
    topics = [_make_topic_key(points[number]) for number in required]
    fold_counts = {required[position]: count for position, count in _fold_repetitions(topics)}
    return fold_counts, result_by_line


def _is_result_of(result: Point, line: Point) -> bool:
    has_same_subject = line.subject != "" and line.subject == result.subject
    return line.role == "line" and result.role != "line" and has_same_subject


def _make_topic_key(point: Point) -> str:
    return f"{point.role} {point.topic or point.caption.en}"


def _fold_repetitions(topics: Sequence[str]) -> Iterator[tuple[int, int]]:
    """Yield each position that stays, with the number of those folded into it. A repetition keeps
    the first and the last point of each topic.
    """
    start = 0
    while start < len(topics):
        end = _end_of_repetition(topics, start)
        for topic in dict.fromkeys(topics[start:end]):
            first, *later = (number for number in range(start, end) if topics[number] == topic)
            yield first, 0
            if later:
                yield later[-1], len(later) - 1
        start = end


def _end_of_repetition(topics: Sequence[str], start: int) -> int:
    """Return the end of the longest stretch in which every topic repeats, so that no count reaches
    across a single event such as a crash.
    """
    counts: Counter[str] = Counter()
    end = start + 1
    for number in range(start, len(topics)):
        counts[topics[number]] += 1
        if len(counts) > LONGEST_CYCLE:
            break
        if min(counts.values()) >= FEWEST_REPEATS:
            end = number + 1
    return end


def _interleave_topics(points: Sequence[Point], numbers: Sequence[int]) -> list[int]:
    """Return the first of each topic among these points, and then the second of each."""
    topic_counts: Counter[str] = Counter()
    turns = []
    for number in numbers:
        topic = _make_topic_key(points[number])
        turns.append((topic_counts[topic], number))
        topic_counts[topic] += 1
    return [number for turn, number in sorted(turns) if turn < MAX_DETAILS_PER_TOPIC]
