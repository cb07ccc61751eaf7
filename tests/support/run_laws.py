"""Laws about what a picture says of its run. Each function asserts one, in every form.

A view's test supplies the facts, which it reads from the run and never from the view.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator

from matplotlib.axes import Axes
from matplotlib.text import Text

from k8sedu.language import localize
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.pacing import stops
from k8sedu.stage.scenes.motion import number_at
from k8sedu.stage.scenes.shapes import Shape
from k8sedu.stage.scenes.theme import HEALTH, canonical
from support.picture_laws import illegible_in_chart, shown

SKIPPED = re.compile(r"\((\d+) similar steps? skipped\)")


def slides_of(film: Document) -> list[tuple[int, str]]:
    """Return the time and the plain English caption of each click of the short version."""
    frames = zip(film.lecture.frames, stops(film.lecture), strict=True)
    return [
        (frame.time_us, localize(frame.scene.caption, "en").replace("**", ""))
        for frame, stop in frames
        if stop.read_ms
    ]


def key_frames(film: Document) -> Iterator[Frame]:
    """Yield the key frames on a page, a phone and a slide. A figure draws those of the page."""
    for frames in (film.frames, film.phone or (), film.lecture.frames):
        yield from (frame for frame in frames if frame.is_key)


def find_shapes(film: Document, *patterns: str) -> Iterator[tuple[Frame, str, Shape]]:
    """Yield each visible shape whose id matches, with its frame and the pattern's first group."""
    pattern = re.compile("|".join(patterns))
    for frame in key_frames(film):
        for own, shape in shown(frame).items():
            if match := pattern.fullmatch(own):
                yield frame, match[match.lastindex], shape


def check_total(film: Document, pattern: str, total: int) -> None:
    """The slides whose caption matches, and the steps folded into them, add up to the total."""
    captions = [text for _, text in slides_of(film) if re.search(pattern, text)]
    assert len(captions) + sum(map(int, SKIPPED.findall("".join(captions)))) == total, captions


def check_lines(film: Document, lines: Iterable[tuple[int, str]]) -> None:
    """Each line has a slide at its time, a later one with its result, or is counted as skipped.

    A line is its time, and the pattern of a result that can stand for it or else an empty string.
    """
    slides = slides_of(film)[1:]
    free = Counter(time_us for time_us, _ in slides)
    missing = []
    for time_us, result in sorted(lines):
        free[time_us] -= 1
        later = "\n".join(text for at_us, text in slides if at_us >= time_us)
        if free[time_us] < 0 and not (result and re.search(result, later)):
            missing.append(time_us)
    assert len(missing) <= sum(map(int, SKIPPED.findall(str(slides)))), (missing, slides)


def check_pauses(film: Document) -> None:
    """The page pauses wherever the short version has a slide, and both end at the same time."""
    frames = zip(film.frames, stops(film), strict=True)
    pauses = {frame.time_us for frame, stop in frames if stop.read_ms}
    assert {time_us for time_us, _ in slides_of(film)} <= pauses
    assert film.lecture.frames[-1].time_us == film.frames[-1].time_us


def check_labels(film: Document, *patterns: str, name_of: Callable[[str], str] = str) -> None:
    """A thing has one label in each form, shares it with no other, and has its name on hover.

    The patterns match the ids of labels; `name_of` turns their group into the full name, or into an
    empty string for a label to ignore.
    """
    forms: dict[float, dict[str, str]] = {}
    for frame, key, shape in find_shapes(film, *patterns):
        labels = forms.setdefault(frame.scene.width, {})
        if name := name_of(key):
            assert labels.setdefault(name, shape.text) == shape.text, shape.id
            assert name in (shape.text, shape.label), shape.id
    for labels in forms.values():
        assert len(set(labels.values())) == len(labels), labels


def check_marks(film: Document, pattern: str = r"fault/(\d+)/\d+") -> None:
    """A mark stands at its time, which is the group in its id, and is not shown earlier."""
    for frame, time_us, shape in find_shapes(film, pattern):
        assert int(time_us) <= frame.time_us, shape.id
        assert abs(number_at(shape.x, frame.time_us) - frame.scene.axis.x(int(time_us))) < 0.2, (
            shape.id
        )


def check_health(film: Document, pattern: str, health_of: Callable[[Frame, str], str]) -> None:
    """Nothing has the color of the opposite health. `health_of` returns a key of `HEALTH`."""
    opposites = {"healthy": "failing", "failing": "healthy"}
    for frame, name, shape in find_shapes(film, pattern):
        colors = {canonical(role).rpartition(":")[2] for role in (shape.fill, shape.stroke) if role}
        if opposite := opposites.get(health_of(frame, name)):
            assert HEALTH[opposite][0] not in colors, shape.id


def list_chart_texts(ax: Axes) -> list[str]:
    """Return the texts that a chart shows when it is drawn."""
    ax.figure.draw_without_rendering()
    return [text.get_text() for text in ax.findobj(Text) if text.get_visible()]


def check_chart(ax: Axes, marks: Iterable[tuple[str, int]], *, unit_us: int = 1_000_000) -> None:
    """Each mark, such as ("fault", time), stands at its time, and lanes and texts can be read."""
    ax.figure.draw_without_rendering()
    drawn = Counter(
        (str(line.get_gid()).partition("/")[0], round(line.get_xdata()[0] * unit_us))
        for line in ax.lines
    )
    assert not Counter(marks) - drawn
    lanes = ax.get_yticklabels()
    assert len({lane.get_text() for lane in lanes}) == len(lanes)
    assert all(lane.get_window_extent().x0 >= 0 for lane in lanes)
    assert list(illegible_in_chart(ax)) == []
