"""Compress the distant past of a lab's animation.

Each extension adds a piece to the film, which keeps its drawn frames and the whole run from which
they were drawn. The reader can still rewind to such a piece, save it, or need it for a phone, so
its frames are compressed, not dropped.
"""

from collections.abc import Sequence

from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand
from k8sedu.stage.animation.splice import pieces_of

RECENT_PIECES = 4
"""How many pieces at the end of a film stay as they are, because the reader acts there."""
PIECES_PER_CALL = 2
"""How many more pieces one call compresses, so that no extension keeps the reader waiting."""


def pack_distant_past(film: Document) -> None:
    """Compress the older frames of a film, in place. They stay equal to what they were."""
    _pack_old_pieces(film.frames)
    if film.phone is not None:
        _pack_old_pieces(film.phone)


def _pack_old_pieces(frames: Sequence[Frame]) -> None:
    new_count = 0
    # The lab keeps the first piece in any case, for "start afresh".
    for piece, _ in pieces_of(frames)[1:-RECENT_PIECES]:
        if not isinstance(piece, FramesOnDemand) or piece.is_long:
            continue
        new_count += not piece.is_packed
        if new_count > PIECES_PER_CALL:
            return
        piece.pack()
