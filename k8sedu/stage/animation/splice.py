"""Continue a film after a fork: keep its frames before the fork, and draw only the rest.

The past of a run does not change when the reader acts. So a lab draws the film of the rest, and
`splice_films` joins the two. The player finds out with `count_shared_frames` which frames it has
already sent. An action then costs the same, however long the reader has played.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import accumulate, islice
from typing import Any, NamedTuple

from k8sedu.stage.animation.document import Band, CheckedFrames, Document, Frame, Jump, time_of


class Piece(NamedTuple):
    """The first `length` frames of a sequence."""

    frames: Sequence[Frame]
    length: int


class Spliced(CheckedFrames):
    """The frames of several films, one after the other. Frames that are not drawn yet stay so."""

    def __init__(self, pieces: Sequence[Piece]) -> None:
        """Join the pieces without reading them."""
        self.pieces = tuple(piece for piece in pieces if piece.length)
        self._starts = [0, *accumulate(piece.length for piece in self.pieces)]

    def __len__(self) -> int:
        """Return the number of frames."""
        return self._starts[-1]

    def __getitem__(self, index: Any) -> Any:
        """Return a frame, or a tuple of frames for a slice."""
        # A range resolves negative indexes and slices, and raises IndexError, just like a tuple.
        position = range(len(self))[index]
        if isinstance(position, range):
            return tuple(self[number] for number in position)
        piece = bisect_right(self._starts, position) - 1
        return self.pieces[piece].frames[position - self._starts[piece]]

    def time_of(self, step: int) -> int:
        """Return the time of a frame, without drawing or unpacking it if that can be avoided."""
        position = range(len(self))[step]
        piece = bisect_right(self._starts, position) - 1
        return time_of(self.pieces[piece].frames, position - self._starts[piece])

    def __iter__(self) -> Iterator[Frame]:
        """Yield the frames in order."""
        for piece in self.pieces:
            yield from islice(piece.frames, piece.length)


def splice_films(before: Document, rest: Document, *, kept: int) -> Document:
    """Return the first `kept` frames of a film, followed by the film of the rest of the run.

    Title, menus, controls and the film for slides are those of `rest`. Its `start`, `until` and
    jumps count from its own first frame.

    >>> from k8sedu.stage import Scene
    >>> def film(*times):
    ...     return Document(title="", frames=[Frame(t, "", "", Scene(shapes=())) for t in times])
    >>> first = film(0, 10, 20)
    >>> second = splice_films(first, film(15, 30), kept=first.steps_before(15))
    >>> [frame.time_us for frame in second.frames], count_shared_frames(first.frames, second.frames)
    ([0, 10, 15, 30], 2)
    """
    if not kept:
        return rest
    fork_us = rest.frames[0].time_us
    earlier_jump_steps = {jump.label: jump.steps for jump in before.jumps}
    frames = _splice_frames(before.frames, kept, rest.frames)
    phone = _splice_frames(before.phone, kept, rest.phone) if before.phone and rest.phone else None
    bands = _splice_bands(before.bands, rest.bands, fork_us)
    marks = tuple(mark for mark in before.marks if mark.time_us < fork_us)
    marks += tuple(mark for mark in rest.marks if mark.time_us >= fork_us)
    jumps = tuple(
        _splice_jump(earlier_jump_steps.get(jump.label, ()), kept, jump) for jump in rest.jumps
    )
    start = None if rest.start is None else kept + rest.start
    until = None if rest.until is None else kept + rest.until
    return replace(
        rest,
        frames=frames,
        phone=phone,
        bands=bands,
        marks=marks,
        jumps=jumps,
        start=start,
        until=until,
    )


def beginning_of(film: Document, time_us: int) -> Document:
    """Return a film up to a time, for watching only."""
    frame_count = film.step_at(time_us) + 1
    phone = _splice_frames(film.phone, frame_count, ()) if film.phone else None
    marks = tuple(mark for mark in film.marks if mark.time_us <= time_us)
    start = None if film.start is None else min(film.start, frame_count - 1)
    return replace(
        film,
        frames=_splice_frames(film.frames, frame_count, ()),
        phone=phone,
        bands=_splice_bands(film.bands, (), time_us),
        marks=marks,
        jumps=(),
        menus={},
        controls=(),
        script=None,
        end_us=time_us,
        start=start,
        until=None,
        lecture=None,
    )


def count_shared_frames(frames: Sequence[Frame], other_frames: Sequence[Frame]) -> int:
    """Return how many first frames two films share because of `splice_films`. No frame is read."""
    count = 0
    for first, second in zip(pieces_of(frames), pieces_of(other_frames), strict=False):
        if first.frames is not second.frames:
            break
        count += min(first.length, second.length)
        if first.length != second.length:
            break
    return count


def pieces_of(frames: Sequence[Frame]) -> tuple[Piece, ...]:
    """Return the pieces from which frames were joined."""
    return frames.pieces if isinstance(frames, Spliced) else (Piece(frames, len(frames)),)


def _splice_frames(
    before: Sequence[Frame], prefix_length: int, continuation: Sequence[Frame]
) -> Spliced:
    pieces = []
    for piece in pieces_of(before):
        if piece.length >= prefix_length:
            pieces.append(Piece(piece.frames, prefix_length))
            break
        pieces.append(piece)
        prefix_length -= piece.length
    return Spliced([*pieces, *pieces_of(continuation)])


def _splice_bands(
    before: Sequence[Band], continuation: Sequence[Band], fork_us: int
) -> tuple[Band, ...]:
    """Return the bands of both films. A band that lasts through the fork stays one band."""
    early = [band for band in before if band.start_us < fork_us]
    late = [band for band in continuation if band.end_us > fork_us]
    if early and early[-1].end_us >= fork_us:
        last = early.pop()
        if late and late[0].start_us <= fork_us and _look_alike(late[0], last):
            late[0] = late[0]._replace(start_us=last.start_us)
        else:
            early.append(last._replace(end_us=fork_us))
    return (*early, *late)


def _look_alike(band: Band, other_band: Band) -> bool:
    return (band.text, band.role, band.faint) == (
        other_band.text,
        other_band.role,
        other_band.faint,
    )


def _splice_jump(earlier_steps: tuple[int, ...], prefix_length: int, jump: Jump) -> Jump:
    steps = earlier_steps[: bisect_right(earlier_steps, prefix_length - 1)]
    return jump._replace(steps=(*steps, *(prefix_length + step for step in jump.steps)))
