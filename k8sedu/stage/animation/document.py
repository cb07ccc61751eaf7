"""A document: a film of scenes with everything needed to navigate it.

A document is plain data and independent of the system that it shows. The live widget, exported
files, slides and film strips are all created from it. `k8sedu.stage.browser.encoding` stores it as
differences between scenes.

Left out: sound, and several films in one document. To show films side by side, see
`k8sedu.stage.widgets.clocks`.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import pairwise
from typing import Any, Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.host.gc_pauses import pause_gc
from k8sedu.language import Words, plural
from k8sedu.limits import LONG_RUN
from k8sedu.stage.animation.frame_memory import register_release
from k8sedu.stage.animation.frame_progress import collect_frames
from k8sedu.stage.animation.script_panel import ScriptPanel
from k8sedu.stage.scenes.forms import Staging
from k8sedu.stage.scenes.parts import NO_PARTS, Parts
from k8sedu.stage.scenes.scene import Scene
from k8sedu.trace.packing import PackedList

OBJECTS_PER_STEP = 15
"""A step with more objects than this counts as several steps toward `LONG_RUN`."""


class DocumentError(K8sEduError, ValueError):
    """Raised for an invalid document."""


class Frame(NamedTuple):
    """One step of the film: the scene to show from `time_us` onward."""

    time_us: int
    kind: str
    actor: str
    scene: Scene
    reached: int | None = None
    """How many steps of the run have happened in this scene. A film can leave it out if each frame
    shows all steps up to the time of the next one.
    """
    is_key: bool = False
    """Whether the player must pause here, and an export has a page; see
    `k8sedu.stage.animation.story`.
    """
    is_answer: bool = False
    """Whether the answer to a slide's question begins here."""


type Redraw = Callable[[Staging, int], Frame]
"""Draws the step with a number again, for a walkthrough."""
type Arrange = Callable[[frozenset[str], frozenset[str]], Document]
"""Lays a film out again, given its visible parts, and those of them that a user has named."""


class Band(NamedTuple):
    """A colored section of the scrubber with a label, such as a term with its leader. It is
    `faint` while there is no leader.
    """

    start_us: int
    end_us: int
    text: str | Words
    role: str
    faint: bool = False


class Mark(NamedTuple):
    """A small icon under the scrubber, for example for a crash, an election or a commit."""

    time_us: int
    icon: str
    label: str | Words


class Jump(NamedTuple):
    """A button such as "next election" that goes to the next step in `steps`. It is disabled after
    the last of them.
    """

    label: str | Words
    steps: tuple[int, ...]
    short: str | Words = ""
    """The text on the button after the word "next"; by default, the full label."""


class Legend(NamedTuple):
    """One line of the legend in the help box: a letter or icon, its color, and its meaning."""

    text: str | Words
    letter: str = ""
    icon: str = ""
    role: str = "grey"
    hollow: bool = False


class Action(NamedTuple):
    """One menu item: its name in the program and its label. A menu with a single action without a
    label does not open: a click on the shape is the action.
    """

    name: str
    label: str | Words


class Slider(NamedTuple):
    """A number that you can change in a live laboratory. `form` is its format, with `{}` for the
    number.
    """

    id: str
    label: str | Words
    low: float
    high: float
    step: float
    value: float
    form: str = "{}"


class Range(NamedTuple):
    """A slider with two ends, such as the range of a timeout. The lab gets its value as a text
    such as "150 300". `form` is its format, with `{}` for each end.
    """

    id: str
    label: str | Words
    low: float
    high: float
    step: float
    value: tuple[float, float]
    form: str = "{}–{}"


class Choice(NamedTuple):
    """A control for choosing one of a few named values."""

    id: str
    label: str | Words
    options: tuple[tuple[str, str | Words], ...]
    value: str


class Toggle(NamedTuple):
    """A control that is either on or off."""

    id: str
    label: str | Words
    value: bool


class Button(NamedTuple):
    """A button for an action that affects the whole picture, such as "spread timers"."""

    id: str
    label: str | Words
    is_harmful: bool = False
    """Whether the action is a fault, such as a crash. The button then has the color of failure."""


class TextBox(NamedTuple):
    """A field for several lines of text, such as a manifest. It is sent with the button "apply",
    with Ctrl+Enter, or when the field loses focus.
    """

    id: str
    label: str | Words
    value: str
    rows: int = 10
    apply: str | Words = Words("apply", "应用")


class Editor(NamedTuple):
    """A button that opens a long text for editing, in a lab with a script. If the lab refuses the
    edited text, the editor keeps it and shows the error.
    """

    id: str
    label: str | Words
    value: str


class Prompt(NamedTuple):
    """A command line with the output of the last command. Enter sends it."""

    id: str
    label: str | Words
    value: str = ""
    """The text in the command line: empty, or a command to correct."""
    known: tuple[str, ...] = ()
    """Suggested commands; the first one is shown while the line is empty."""
    printed: str | Words = ""
    failed: bool = False


type Control = Slider | Range | Choice | Toggle | Button | TextBox | Editor | Prompt


@dataclass(frozen=True, slots=True, kw_only=True)
class Document:
    """A film of scenes.

    Args:
        frames: the steps in order of time.
        pace: "time" plays simulated time in slow motion; "step" shows every step for the same time.
        spotlight: whether everything that a step does not change turns gray while the film plays.
            Turn it off if readers compare colors. If it is the name of a part, such as "crown",
            shapes with this part keep their colors.
        slowdown: the initial speed for "time". With 50, 1 ms of the run takes 50 ms.
        menus: name → actions for shapes with this `menu`. They are only available in a live
            laboratory.
        controls: sliders, choices, switches and buttons beside the picture. They are only available
            in a live laboratory.
        source: the text for "copy scenario", such as a scenario file.
        program: the same run as Python code, also available to copy.
        script: the panel of a lab on a simulation; see `k8sedu.stage.widgets.script_lab`.
        start: the number of the first frame to show. With `None`, a new player starts at frame 0,
            and a laboratory keeps the current time when it replaces its film.
        plays: whether a film in a laboratory starts to play when it replaces another one. If a
            laboratory opens at the end of its first film, this film plays once, unless the reader's
            system is set to reduced motion.
        until: the frame at which a film that `plays` pauses: the consequence of an action.
        notice: what a lab has to say about the last action, such as that it dropped later steps.
        lasts_s: the maximum duration, in seconds, of a film that starts by itself.
        language, theme: the initial values; `None` and "auto" follow the page.
        lecture: the film to show instead on a slide and in full screen; see
            `k8sedu.stage.animation.lecture`. That of a walkthrough has the same steps.
        phone: the same steps in the arrangement for a phone, usually not drawn yet; see
            `k8sedu.stage.scenes.forms`.
        parts: the named parts of the picture, in all its forms.
        key_steps: the numbers of the frames with which a long film appears; by default, those at
            the times of its slides. See `k8sedu.stage.animation.long_runs`.
        is_walkthrough: whether the key frames are sentences, at which the player waits.
        visible_parts: the parts that each frame of a walkthrough shows.
        close_ups: returns other animations by name. A shape whose `menu` is that name, or
            `name@time_us`, opens one above this film, at its end or at that time.
        puzzle: the meter and the trials beside a `script`; see `k8sedu.stage.widgets.puzzle_lab`.
    """

    title: str | Words
    frames: Sequence[Frame]
    bands: tuple[Band, ...] = ()
    marks: tuple[Mark, ...] = ()
    jumps: tuple[Jump, ...] = ()
    legend: tuple[Legend, ...] = ()
    menus: Mapping[str, tuple[Action, ...]] = field(default_factory=dict)
    controls: tuple[Control, ...] = ()
    source: str = ""
    program: str = ""
    script: ScriptPanel | None = None
    pace: Literal["time", "step"] = "time"
    spotlight: bool | str = True
    slowdown: float = 50
    end_us: int | None = None
    start: int | None = None
    plays: bool = False
    until: int | None = None
    notice: str | Words = ""
    lasts_s: float | None = None
    language: str | None = None
    theme: Literal["auto", "light", "dark"] = "auto"
    lecture: Document | None = None
    phone: Sequence[Frame] | None = None
    parts: Parts = NO_PARTS
    key_steps: frozenset[int] = field(default=frozenset(), compare=False)
    is_walkthrough: bool = False
    visible_parts: tuple[frozenset[str], ...] = field(default=(), compare=False)
    close_ups: Callable[[], Mapping[str, Document]] | None = field(default=None, compare=False)
    puzzle: Mapping[str, object] | None = None

    def __post_init__(self) -> None:
        """Raise an error if there are no frames, or if their order or sizes are not valid."""
        if not self.frames:
            raise DocumentError("the document has no frames, expected at least one")
        if self.phone is not None and len(self.phone) != len(self.frames):
            raise DocumentError(
                f"the document has {plural(len(self.phone), 'frame')} for a phone, expected"
                f" {len(self.frames)} as on a page"
            )
        if not isinstance(self.frames, CheckedFrames):
            _check_frames(self.frames)

    @property
    def last_us(self) -> int:
        """The end of the film: `end_us` or, by default, the time of the last frame."""
        return max(self.time_of(-1), self.end_us or 0)

    def time_of(self, step: int) -> int:
        """Return the time of a frame, without drawing it if that can be avoided."""
        return time_of(self.frames, step)

    def step_at(self, time_us: float) -> int:
        """Return the number of the frame that is shown at a given time: the last frame that is not
        later.
        """
        return max(bisect_right(range(len(self.frames)), time_us, key=self.time_of) - 1, 0)

    def steps_before(self, time_us: float) -> int:
        """Return the number of frames that are earlier than a given time."""
        return bisect_left(range(len(self.frames)), time_us, key=self.time_of)

    def frame_at(self, time_us: float) -> Frame:
        """Return the frame that is shown at a given time."""
        return self.frames[self.step_at(time_us)]

    def with_scenes(self, change: Callable[[int, Scene], Scene]) -> Document:
        """Return the film with each scene replaced by a function of its number and the old scene.
        Frames that are not drawn yet stay so.
        """
        return replace(self, frames=map_scenes(self.frames, change))


class CheckedFrames(Sequence[Frame]):
    """Frames that check their own order and sizes, so that a document need not read them."""

    def __eq__(self, other: object) -> bool:
        """Compare as the tuple of the frames does."""
        return tuple(self) == other

    __hash__ = None  # type: ignore[assignment] # a document cannot be hashed either

    def time_of(self, step: int) -> int:
        """Return the time of a frame, without drawing it if that can be avoided."""
        return self[step].time_us


class LazyFrames(CheckedFrames):
    """Frames that build on each other, so all are drawn when the first one is read.

    A page already contains the first film of a laboratory. So its Python does not draw this film,
    and answers the first click sooner.

    Args:
        length: the number of frames that `draw` returns.
        draw: the function that draws the frames.
        last_us: the time of the last frame, if it is known.
    """

    def __init__(
        self, length: int, draw: Callable[[], Iterable[Frame]], last_us: int | None = None
    ) -> None:
        """Store the function without calling it."""
        self._length = length
        self._draw = draw
        self.last_us = last_us

    @cached_property
    def _frames(self) -> tuple[Frame, ...]:
        frames = tuple(self._draw())
        assert len(frames) == self._length, (
            f"drew {plural(len(frames), 'frame')}, not {self._length}"
        )
        _check_frames(frames)
        return frames

    def time_of(self, step: int) -> int:
        """Return the time of a frame. Only that of the last one can be known without drawing."""
        return self.last_us if step == -1 and self.last_us is not None else super().time_of(step)

    def __len__(self) -> int:
        """Return the number of frames without drawing them."""
        return self._length

    def __getitem__(self, index: Any) -> Any:
        """Return a frame, or a tuple of frames for a slice."""
        return self._frames[index]

    def __iter__(self) -> Iterator[Frame]:
        """Yield the frames in order."""
        return iter(self._frames)


class FramesOnDemand(CheckedFrames):
    """Frames that are drawn one by one, when they are read. A still then costs one picture.

    >>> frames = FramesOnDemand([0, 5], lambda step: Frame(5 * step, "", "", Scene(shapes=())))
    >>> Document(title="", frames=frames).frame_at(7).time_us, list(frames.drawn)
    (5, [1])

    Args:
        times_us: the time of each frame.
        draw: returns the frame with a number. The result must not depend on earlier calls.
        redraw: returns the same step in any form, for a walkthrough.
        objects: how many things, such as nodes and Pods, a frame shows on average.
        arrange: for a view with parts that appear only if the run or the user asks for them.
    """

    def __init__(
        self,
        times_us: Sequence[int],
        draw: Callable[[int], Frame],
        redraw: Redraw | None = None,
        *,
        objects: float = 0,
        arrange: Arrange | None = None,
    ) -> None:
        """Store the function without calling it."""
        self.times_us = times_us
        self.redraw = redraw
        self.objects = objects
        self.arrange = arrange
        self.drawn: dict[int, Frame] = {}
        self._draw = draw
        self._packed: PackedList[Frame] | None = None

    @property
    def is_long(self) -> bool:
        """Whether drawing all frames would keep the reader waiting."""
        return len(self) * max(self.objects / OBJECTS_PER_STEP, 1) > LONG_RUN.most

    def time_of(self, step: int) -> int:
        """Return the time of a frame without drawing it."""
        return self.times_us[step]

    def release(self) -> None:
        """Free the frames. They are drawn again when they are read."""
        self.drawn.clear()
        vars(self).pop("_frames", None)

    @property
    def is_packed(self) -> bool:
        """Whether the frames are read from their compressed form."""
        return self._packed is not None

    def pack(self) -> None:
        """Draw and compress all frames, and free them and everything that they were drawn from."""
        if self._packed is None:
            self._packed = PackedList.of(self)
            self.redraw = None
            self.arrange = None
        self._draw = self._packed.__getitem__
        self.release()

    @cached_property
    def _frames(self) -> tuple[Frame, ...]:
        with pause_gc():
            frames = collect_frames(map(self._draw_cached, range(len(self))), len(self))
        _check_frames(frames)
        if not self.is_long:  # a long film may have to release its frames
            # A lab would otherwise keep all its earlier runs alive.
            self._draw = frames.__getitem__
        return frames

    def _draw_cached(self, step: int) -> Frame:
        frame = self.drawn.get(step)
        if frame is None:
            register_release(self.release)
            frame = self.drawn[step] = self._draw(step)
        return frame

    def __len__(self) -> int:
        """Return the number of frames without drawing them."""
        return len(self.times_us)

    def __getitem__(self, index: Any) -> Any:
        """Return a frame, or a tuple of frames for a slice."""
        steps = range(len(self))[index]  # resolves slices and negative indexes
        return (
            tuple(map(self._draw_cached, steps))
            if isinstance(steps, range)
            else self._draw_cached(steps)
        )

    def __iter__(self) -> Iterator[Frame]:
        """Draw all frames, and yield them in order."""
        return iter(self._frames)


def find_redraw(frames: Sequence[Frame]) -> Redraw | None:
    """Return the function that draws these frames for a walkthrough, if their view has one."""
    return frames.redraw if isinstance(frames, FramesOnDemand) else None


def count_objects(frames: Sequence[Frame]) -> float:
    """Return how many things these frames show on average, or 0 if their view does not say."""
    return frames.objects if isinstance(frames, FramesOnDemand) else 0


def time_of(frames: Sequence[Frame], step: int) -> int:
    """Return the time of one of these frames, without drawing it if that can be avoided."""
    return frames.time_of(step) if isinstance(frames, CheckedFrames) else frames[step].time_us


def map_scenes(frames: Sequence[Frame], change: Callable[[int, Scene], Scene]) -> Sequence[Frame]:
    """Replace each scene with a function of its number and itself. No frame is drawn for that."""

    def draw(step: int) -> Frame:
        return frames[step]._replace(scene=change(step, frames[step].scene))

    steps = range(len(frames))
    if isinstance(frames, FramesOnDemand):
        return FramesOnDemand(frames.times_us, draw, objects=frames.objects)
    if isinstance(frames, LazyFrames):
        return LazyFrames(len(frames), lambda: map(draw, steps), frames.last_us)
    return tuple(map(draw, steps))


def _check_frames(frames: Sequence[Frame]) -> None:
    """Raise an error if the order or the sizes of frames are not valid."""
    for index, (before, after) in enumerate(pairwise(frames), start=1):
        if after.time_us < before.time_us:
            raise DocumentError(
                f"frame {index} is at {after.time_us} µs, before frame {index - 1} at"
                f" {before.time_us} µs"
            )
        if _read_dimensions(after.scene) != _read_dimensions(before.scene):
            raise DocumentError(
                f"frame {index} has the size {_read_dimensions(after.scene)}, expected"
                f" {_read_dimensions(before.scene)} as in the frame before"
            )


def _read_dimensions(scene: Scene) -> tuple[float, float, float, float]:
    return scene.width, scene.height, scene.card_width, scene.card_height
