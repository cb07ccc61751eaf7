"""Diagrams of boxes and arrows for the manual: its terms, the architecture, and homework."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.rendering.svg import still
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label, Line, Rect, Shape

WIDTH = 904
BOX_WIDTH = 168
BOX_HEIGHT = 84
COLUMN = 240
ROW = 140


class Box(NamedTuple):
    """A box on a grid of four columns. A key box has a colored outline."""

    column: int
    row: int
    name: str
    lines: tuple[str, str]
    is_key: bool = False

    @property
    def center(self) -> tuple[float, float]:
        """The middle of the box on the stage."""
        return 8 + self.column * COLUMN + BOX_WIDTH / 2, 8 + self.row * ROW + BOX_HEIGHT / 2


def _draw_box(box: Box) -> Iterator[Shape]:
    x, y = box.center
    corner = x - BOX_WIDTH / 2, y - BOX_HEIGHT / 2
    stroke, width = ("blue", 3) if box.is_key else ("line", 1.5)
    yield Rect(
        box.name, *corner, BOX_WIDTH, BOX_HEIGHT, r=8, fill="card", stroke=stroke, width=width
    )
    yield Label(f"{box.name}/name", x, y - 15, box.name, size=16, weight=600)
    for number, line in enumerate(box.lines):
        yield Label(f"{box.name}/{number}", x, y + 8 + 18 * number, line, fill="muted")


def _draw_arrow(start: Box, end: Box, verb: str) -> Iterator[Shape]:
    """Yield a labeled arrow between two neighbors in a row or a column."""
    x1, y1 = start.center
    x2, y2 = end.center
    dx = (end.column - start.column) * (BOX_WIDTH / 2 + 4)
    dy = (end.row - start.row) * (BOX_HEIGHT / 2 + 4)
    name = f"{start.name}/{end.name}"
    yield Line(name, x1 + dx, y1 + dy, x2 - dx, y2 - dy, stroke="muted", arrow=True)
    if dx:
        yield Label(f"{name}/verb", (x1 + x2) / 2, y1 - 10, verb)
    else:
        yield body_text(f"{name}/verb", x1 + 10, (y1 + y2) / 2 + 4, verb)


def _draw_diagram(title: str, caption: str, arrows: Sequence[tuple[Box, str, Box]]) -> str:
    boxes = dict.fromkeys(box for start, _, end in arrows for box in (start, end))
    shapes = [shape for box in boxes for shape in _draw_box(box)]
    shapes += [shape for start, verb, end in arrows for shape in _draw_arrow(start, end, verb)]
    height = max(box.row for box in boxes) * ROW + BOX_HEIGHT + 16
    scene = Scene(shapes=tuple(shapes), caption=caption, width=WIDTH, height=height, card_width=0)
    return still(scene, title=title, language="en")


def parts() -> str:
    """Draw how the concepts of the manual derive from one another."""
    script = Box(0, 0, "Script", ("what happens when:", "at 900ms crash leader"))
    run = Box(1, 0, "Run", ("every step", "of one simulation"), is_key=True)
    view = Box(2, 0, "View", ("one aspect of the run,", "such as its terms"))
    chart = Box(3, 0, "Chart", ("or a table,", "or a graph"))
    lab = Box(1, 1, "Lab", ("an animation", "that you can change"))
    animation = Box(2, 1, "Animation", ("the view,", "step by step"))
    walkthrough = Box(3, 1, "Walkthrough", ("an animation built up", "sentence by sentence"))
    lesson = Box(2, 2, "Lesson", ("a notebook with", "questions and tasks"))
    deck = Box(3, 2, "Deck", ("slides as HTML,", "PDF or PowerPoint"))
    arrows = [
        (script, "simulate", run),
        (run, "has", view),
        (view, "plot", chart),
        (view, "play", animation),
        (animation, "lab", lab),
        (lab, "fork", run),
        (animation, "Say", walkthrough),
        (animation, "is part of", lesson),
        (lesson, "slides", deck),
    ]
    caption = "Every picture is drawn from a **run**."
    return _draw_diagram("From a script to a deck", caption, arrows)


def architecture() -> str:
    """Draw the path from a model to a picture, with the trace as the only link."""
    lab = Box(0, 0, "Lab", ("<system>/lab", "clicks become faults"))
    simulation = Box(1, 0, "Simulation", ("sim/, <system>/sim", "time, network, seed"))
    core = Box(2, 0, "Core", ("raft/, etcd/, kube/, …", "pure state machines"))
    checks = Box(0, 1, "Checks", ("lesson tasks,", "homework, tests"))
    trace = Box(1, 1, "Trace", ("trace/", "every step, as a value"), is_key=True)
    views = Box(2, 1, "Views", ("<system>/views", "scenes, charts, tables"))
    stage = Box(3, 1, "Stage", ("stage/", "player, slides, export"))
    arrows = [
        (lab, "forks", simulation),
        (simulation, "drives", core),
        (simulation, "records", trace),
        (trace, "feeds", checks),
        (trace, "feeds", views),
        (views, "scenes", stage),
    ]
    caption = "A simulation never draws, and a view never simulates: **they share only the trace**."
    return _draw_diagram("How k8sedu turns a model into a picture", caption, arrows)


def homework() -> str:
    """Draw the files of one assignment, and the commands that write them."""
    students = Box(0, 0, "class.csv", ("the class list", "from your platform"))
    release = Box(1, 0, "release/", ("one notebook", "per student"))
    download = Box(2, 0, "download.zip", ("what the students", "submitted"))
    submissions = Box(3, 0, "submissions/", ("one folder", "per student"))
    grades = Box(3, 1, "Grades", ("a CSV or Excel table", "points per question"), is_key=True)
    platform = Box(3, 2, "Gradebook", ("Canvas, Moodle,", "Blackboard"))
    feedback = Box(2, 1, "Feedback pages", ("checks, hints and", "animations"))
    arrows = [
        (students, "release", release),
        (release, "(submit)", download),
        (download, "collect", submissions),
        (submissions, "grade", grades),
        (grades, "feedback", feedback),
        (grades, "export", platform),
    ]
    caption = "The students submit; every other arrow is a subcommand of **k8sedu homework**."
    return _draw_diagram("From the class list to the gradebook", caption, arrows)


FIGURES: dict[str, Draw] = {
    "manual-parts.svg": add_svg_title("Script, run, view, animation, lab, lesson and deck", parts),
    "manual-architecture.svg": add_svg_title("The architecture of k8sedu", architecture),
    "manual-homework.svg": add_svg_title("The files and commands of one assignment", homework),
}
