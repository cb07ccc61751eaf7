"""The pace of a film: how long each step stays on the screen depends on the events, not on the
clock.

For example, nothing happens for 150 ms, and then a leader is elected within 7 ms. At a constant
speed, you would see the timers but miss the election. So a film stops at each step with new
information, long enough to read its caption. Simultaneous events share one stop and one caption,
and waiting times are shortened. Simulated time advances only between the stops, so nothing
distracts you while you read.

A film stops at its key frames (`story`), at turning points (marks on the scrubber and targets of
buttons) and at the first step of each kind. After a turning point that ended a wait, it stops again
at the first step of each kind, except for routine ones such as heartbeats. In a short film of
single steps, it stops at every new caption. A walkthrough stops only at its sentences.

A *move* is the transition from one step to the next. A constant that is a pair holds a minimum and
a maximum.

Left out: a setting for the reading speed; use the speed of the player.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import pairwise, takewhile
from typing import NamedTuple

from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.script_panel import ScriptPanel
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Group, Shape, Token

READ_MS = (2_000, 3_000)
"""Minimum and maximum time to show a caption at speed 1."""
READ_START_MS = 1_200
READ_LETTER_MS = 18
GLIDE_MS = 450
"""Duration of the transition between two steps in a film of single steps."""
SHORT_FILM = 40
"""Maximum number of steps in a short film, which stops at every new caption."""
ROUTINE_SHARE = 0.08
"""A kind of step is routine if it makes up more than this share of a film."""
LONGEST_MOVE_MS = 1_400
"""Maximum duration of a transition; longer waits are shortened."""
MOVE_TO_STOP_MS = (700, LONGEST_MOVE_MS)
MOVE_ON_AXIS_MS = (8, 900)
ROUTINE_MOVE_MS = (8, 60)
_EARLY_MOVE_MS = (150, 500)
_EARLY_REPEATS = 8
"""The first few steps of a kind are not routine yet, so they play more slowly."""
SENTENCE_LETTER_MS = 45
"""A walkthrough's sentences are new to the reader, and none of them can be skimmed."""
FLIGHT_MS = 600
"""How long a walkthrough gives a message to reach its receiver."""
WAIT_MS = (600, 3_000)
"""The minimum and maximum duration of the transition between two sentences, without flights."""
LONGEST_WAY_MS = 5_000
"""The maximum duration of all transitions between two sentences, including flights."""
LAB_STOP_MS = 700
"""How long a running lab stays at a turning point."""
SAMPLE = 100
"""A long film's fullest picture is estimated from this many steps."""


class Stop(NamedTuple):
    """The timing of one step: how long it is shown, and how long the transition to the next
    takes.
    """

    read_ms: int
    """Time to read the caption, or 0 if the film does not stop at this step and keeps the previous
    caption.
    """
    move_ms: int


def stops(document: Document) -> tuple[Stop, ...]:
    """Return the timing of all frames. O(frames).

    >>> from k8sedu.stage import Frame, Scene
    >>> said = (
    ...     "**n1 asks** for votes",
    ...     "**n2 grants** its vote",
    ...     "**n3 grants** its vote",
    ...     "**n1 leads**",
    ... )
    >>> frames = tuple(
    ...     Frame(150_000 + 400 * i, said[i].split()[1], "", Scene(shapes=(), caption=said[i]))
    ...     for i in range(4)
    ... )
    >>> [stop.read_ms > 0 for stop in stops(Document(title="an election", frames=frames))]
    [True, True, False, True]
    """
    if document.is_walkthrough:
        return tuple(_walkthrough_stops(document))
    if document.script and document.script.min_slowdown:
        return tuple(_lab_stops(document, document.script))
    key_steps = {number for number, frame in enumerate(document.frames) if frame.is_key}
    steps = _captioned_steps(document) | key_steps
    moves_ms = [*_time_transitions(document, steps), _time_ending(document)]
    reading = (
        reading_ms(frame.scene.caption) if number in steps else 0
        for number, frame in enumerate(document.frames)
    )
    return tuple(Stop(read_ms, move_ms) for read_ms, move_ms in zip(reading, moves_ms, strict=True))


def _lab_stops(document: Document, panel: ScriptPanel) -> Iterator[Stop]:
    """Yield the timing of a lab that keeps running. It stops only briefly, and never at routine."""
    frames = document.frames
    stop_steps = _turning_points(document).union(
        number for number, frame in enumerate(frames) if frame.is_key
    )
    if panel.is_steady:
        stop_ms = 1
        moves_ms = [0] * len(frames)
    else:
        stop_ms = LAB_STOP_MS
        moves_ms = [*_time_transitions(document, stop_steps), _time_ending(document)]
    times_us = [*(frame.time_us for frame in frames), document.last_us]
    caption_age_ms = READ_MS[0]
    for number, (start_us, end_us) in enumerate(pairwise(times_us)):
        # A stop of 1 ms is enough for the player to replace a caption that has been read.
        read_ms = stop_ms if number in stop_steps else int(caption_age_ms >= READ_MS[0])
        move_ms = max(moves_ms[number], round((end_us - start_us) / 1000 * panel.min_slowdown))
        caption_age_ms = (read_ms or caption_age_ms) + move_ms
        yield Stop(read_ms, move_ms)


def estimate_stops(document: Document) -> Iterator[Stop]:
    """Yield the timing of a long film, which stops at turning points. Only one frame is drawn."""
    turning_points = _turning_points(document)
    has_axis = document.frames[0].scene.axis is not None
    routine_ms = MOVE_ON_AXIS_MS if has_axis else ROUTINE_MOVE_MS
    for number in range(len(document.frames) - 1):
        is_before_stop = number + 1 in turning_points
        if document.pace == "step":
            move_ms = GLIDE_MS if is_before_stop else GLIDE_MS // 3
        else:
            limits_ms = MOVE_TO_STOP_MS if is_before_stop else routine_ms
            move_ms = round(_clamp_ms(_unclamped_ms(document, number), limits_ms))
        yield Stop(READ_MS[1] if number in turning_points else 0, move_ms)
    yield Stop(READ_MS[1], _time_ending(document))


@lru_cache(maxsize=512)  # each form of a film has the same captions
def reading_ms(caption: str | Words) -> int:
    """Return the reading time of a caption, in the language in which it takes longer. A Chinese
    character counts as three letters.
    """
    return round(_clamp_ms(READ_START_MS + READ_LETTER_MS * _count_letters(caption), READ_MS))


def _clamp_ms(duration_ms: float, limits_ms: tuple[int, int]) -> float:
    min_ms, max_ms = limits_ms
    return min(max(duration_ms, min_ms), max_ms)


def _count_letters(caption: str | Words) -> int:
    texts = caption if isinstance(caption, Words) else (caption,)
    # The CJK blocks of Unicode begin at U+2E80.
    return max(sum(3 if letter > "\u2e80" else 1 for letter in text) for text in texts)


def _walkthrough_stops(document: Document) -> Iterator[Stop]:
    frames = document.frames
    sentences = [number for number, frame in enumerate(frames) if frame.is_key or not number]
    for first, after in pairwise([*sentences, len(frames)]):
        read_ms = READ_START_MS + SENTENCE_LETTER_MS * _count_letters(frames[first].scene.caption)
        moves = _time_sentence_transitions(document, frames[first : after + 1])
        # The added 0 is used only for the film's last frame, which has no transition.
        for number, move_ms in zip(range(first, after), [*moves, 0], strict=False):
            yield Stop(read_ms if number == first else 0, move_ms)


def _time_sentence_transitions(document: Document, frames: Sequence[Frame]) -> list[int]:
    """Return the transitions between two sentences, slow enough to follow each message."""
    if document.pace == "step":
        return [GLIDE_MS if number else 0 for number in range(len(frames) - 1)]
    total_us = max(frames[-1].time_us - frames[0].time_us, 1)
    wait_ms = _clamp_ms(total_us / 1000 * document.slowdown, WAIT_MS)
    moves = []
    for frame, next_frame in pairwise(frames):
        gap_us = next_frame.time_us - frame.time_us
        flight_shares = (min(gap_us / flight_us, 1) for flight_us in _flights_us(frame))
        moves.append(max(wait_ms * gap_us / total_us, FLIGHT_MS * max(flight_shares, default=0)))
    speedup = max(sum(moves) / LONGEST_WAY_MS, 1)
    return [round(move_ms / speedup) for move_ms in moves]


def _flights_us(frame: Frame) -> Iterator[int]:
    """Yield how long each message flies that is still on its way."""
    for shape in frame.scene.shapes:
        if (
            isinstance(shape, Token)
            and isinstance(shape.x, Ramp)
            and shape.x.end_us > frame.time_us
        ):
            yield max(shape.x.end_us - shape.x.start_us, 1)


def _captioned_steps(document: Document) -> frozenset[int]:
    """Return the steps at which the film stops."""
    frames = document.frames
    if document.pace == "step" and len(frames) <= SHORT_FILM:
        captions = [frame.scene.caption for frame in frames]
        return frozenset(
            number
            for number, caption in enumerate(captions)
            if not number or caption != captions[number - 1]
        )
    turning_points = _turning_points(document)
    counts = Counter(frame.kind for frame in frames)
    routine_threshold = max(_EARLY_REPEATS, ROUTINE_SHARE * len(frames))
    routine_kinds = {kind for kind, count in counts.items() if count > routine_threshold}
    steps = [0]
    seen_kinds = {frames[0].kind}
    # The kinds since the last turning point that ended a wait.
    recent_kinds = set[str]()
    for number, frame in enumerate(frames[1:], start=1):
        if number in turning_points and _unclamped_ms(document, number - 1) > LONGEST_MOVE_MS:
            recent_kinds.clear()
        is_new = frame.kind not in seen_kinds or (
            frame.kind not in routine_kinds and frame.kind not in recent_kinds
        )
        if number in turning_points or is_new:
            shown_caption = frames[steps[-1]].scene.caption
            if frame.scene.caption != shown_caption:
                steps.append(number)
        seen_kinds.add(frame.kind)
        recent_kinds.add(frame.kind)
    return frozenset(steps)


def _turning_points(document: Document) -> frozenset[int]:
    """Return the steps that have a mark or are the target of a button. A button that leads to more
    than a quarter of all steps is ignored.
    """
    mark_times_us = {mark.time_us for mark in document.marks}
    numbers = {
        step for step in range(len(document.frames)) if document.time_of(step) in mark_times_us
    }
    numbers |= {
        step
        for jump in document.jumps
        if len(jump.steps) <= len(document.frames) // 4
        for step in jump.steps
    }
    return frozenset(numbers)


def _time_transitions(document: Document, stop_steps: frozenset[int]) -> Iterator[int]:
    """Return the durations of the transitions. They follow `slowdown` within limits, and are faster
    where the film does not stop.
    """
    frames = document.frames
    kind_counts: Counter[str] = Counter()
    for number, next_frame in enumerate(frames[1:], start=1):
        kind_counts[next_frame.kind] += 1
        if document.pace == "step":
            yield GLIDE_MS if number in stop_steps or len(frames) <= SHORT_FILM else GLIDE_MS // 3
            continue
        limits_ms = ROUTINE_MOVE_MS
        if number in stop_steps:
            limits_ms = MOVE_TO_STOP_MS
        elif next_frame.scene.axis is not None:  # a playhead must not race over routine steps
            limits_ms = MOVE_ON_AXIS_MS
        elif kind_counts[next_frame.kind] <= _EARLY_REPEATS:
            limits_ms = _EARLY_MOVE_MS
        yield round(_clamp_ms(_unclamped_ms(document, number - 1), limits_ms))


def _time_ending(document: Document) -> int:
    """Return how long the film plays after its last step, when messages may still be moving."""
    remaining_ms = (document.last_us - document.frames[-1].time_us) / 1000 * document.slowdown
    return round(min(remaining_ms, LONGEST_MOVE_MS)) if document.pace == "time" else 0


def _unclamped_ms(document: Document, number: int) -> float:
    """Return the duration of a transition at the film's slowdown, without limits."""
    return (document.time_of(number + 1) - document.time_of(number)) / 1000 * document.slowdown


def poster(document: Document) -> int:
    """Return the step to show before a film is played: the first, or if its picture is nearly
    empty, the first one with at least half as many shapes as the fullest. The opening film of a
    lab shows its last step, which is where the reader acts.
    """
    if document.is_walkthrough:
        return 0
    if document.plays and document.start is None:
        return len(document.frames) - 1
    size_cache: dict[int, int] = {}
    sample = document.frames[:: max(len(document.frames) // SAMPLE, 1)]
    min_size = max(_count_shapes(frame.scene.shapes, size_cache) for frame in sample) / 2
    sizes = (_count_shapes(frame.scene.shapes, size_cache) for frame in document.frames)
    return next(number for number, size in enumerate(sizes) if size >= min_size)


def find_telling_sentence(walkthrough: Document) -> int:
    """Return the step of the sentence whose picture has the most shapes, before any answer is
    revealed. In a tie, the later sentence wins.
    """
    frames = list(takewhile(lambda frame: not frame.is_answer, walkthrough.frames))
    size_cache: dict[int, int] = {}
    sentences = [step for step, frame in enumerate(frames) if frame.is_key]
    return max(
        reversed(sentences),
        key=lambda step: _count_shapes(frames[step].scene.shapes, size_cache),
        default=0,
    )


def _count_shapes(shapes: tuple[Shape, ...], size_cache: dict[int, int]) -> int:
    """Return the number of shapes, including those in groups. Frames share most of their groups, so
    their sizes are cached.
    """
    size = len(shapes)
    for shape in shapes:
        if type(shape) is Group:
            if id(shape) not in size_cache:
                size_cache[id(shape)] = _count_shapes(shape.shapes, size_cache)
            size += size_cache[id(shape)]
    return size


class Length(NamedTuple):
    """The length of a film, shown before you press Play."""

    steps: int
    ms: int


def length(document: Document) -> Length:
    """Return the number of stops and the duration at speed 1."""
    stop_list = stops(document)
    total_ms = sum(stop.read_ms + stop.move_ms for stop in stop_list)
    return Length(sum(stop.read_ms > 0 for stop in stop_list), total_ms)
