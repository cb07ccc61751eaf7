"""The texts that a reader finds in an animation, in a chart and in a lab."""

from collections.abc import Iterator
from contextlib import contextmanager

from k8sedu.language import Words, as_bilingual
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.shapes import Group, Label


def read_text(text, time_us: int = 0) -> Words:
    """Return any text of a scene in both languages, without its emphasis."""
    return Words(*(text_at(text, time_us, code).replace("**", "") for code in ("en", "zh")))


def list_labels(frame: Frame) -> Iterator[Words]:
    """Yield the labels of a frame, including those that fade in or lie right of the playhead."""
    yield from _list_visible_labels((*frame.scene.shapes, *frame.scene.card), frame.time_us)


def _list_visible_labels(shapes, time_us: int) -> Iterator[Words]:
    for shape in shapes:
        if shape.opacity == 0:
            continue
        if isinstance(shape, Group):
            yield from _list_visible_labels(shape.shapes, time_us)
        elif isinstance(shape, Label):
            yield read_text(shape.text, time_us)


def list_tooltips(frame: Frame) -> Iterator[Words]:
    """Yield the tooltips of a frame's shapes, and the rows that appear when one is selected."""
    rows = list(frame.scene.details)
    for shape in walk((*frame.scene.shapes, *frame.scene.card)):
        if shape.label:
            yield read_text(shape.label)
        rows += shape.details
    for name, value in rows:
        pairs = zip(read_text(name), read_text(value, frame.time_us), strict=True)
        yield Words(*(f"{left}: {right}" if left else right for left, right in pairs))


def list_player_texts(film: Document) -> Iterator[Words]:
    """Yield the texts around the picture: the title, the legend, the timeline and the buttons."""
    yield read_text(film.title)
    yield from (read_text(line.text) for line in (*film.legend, *film.bands))
    yield from (read_text(item.label) for item in (*film.marks, *film.jumps, *film.controls))
    yield from (read_text(item.label) for menu in film.menus.values() for item in menu)
    for control in film.controls:
        yield from (read_text(label) for _, label in getattr(control, "options", ()))


def list_chart_texts(axes) -> list[str]:
    """Return the texts of a chart, and close it."""
    import matplotlib.pyplot as plt
    from matplotlib.text import Text

    figure = axes.figure
    figure.draw_without_rendering()
    texts = [" ".join(text.get_text().split()) for text in figure.findobj(Text)]
    plt.close(figure)
    return [text for text in texts if any(letter.isalpha() for letter in text)]


@contextmanager
def collect_errors(lab) -> Iterator[list[Words]]:
    """Collect the errors that a lab sends to its picture."""
    errors = []

    def receive(message, *_):
        if "error" in message:
            errors.append(as_bilingual(message.get("words", message["error"])))

    lab.send = receive
    try:
        yield errors
    finally:
        del lab.send


def write_time(time_us: int) -> str:
    """Return a time in seconds, to the millisecond."""
    return f"{time_us / 1_000_000:.3f}s"
