"""Send a lab's next film as a patch: the frames and script lines that the browser has are kept, and
only the rest is encoded. `js/patches.js` applies it.

The rest is encoded like a film of its own, with tables that continue those of the kept frames. So
the patched film is an ordinary encoded film, which a page can store. Python needs its old rows only
for a browser that has missed them, so an extension compresses them; see `unpack_rows`.

Left out: patches of the film for slides, which has only about ten steps.
"""

from collections.abc import Sequence
from dataclasses import replace
from itertools import takewhile
from operator import eq
from typing import NamedTuple

from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.pacing import stops
from k8sedu.stage.animation.script_panel import ListedLine
from k8sedu.stage.animation.splice import count_shared_frames
from k8sedu.stage.browser.encoding import (
    Encoder,
    Json,
    TableSizes,
    add_phone_to_close_ups,
    phone_of,
)
from k8sedu.trace.packing import PackedList

TABLES = ("words", "ids", "panels")
RECENT_ROWS = 256
"""How many of the last frames and rows of a running lab's encoding are never compressed."""


class Encoded(NamedTuple):
    """A film with its encoding, and the sizes of the tables after each frame."""

    film: Document
    json: dict[str, Json]
    sizes: list[TableSizes]
    phone: Encoded | None = None


def encode_all_frames(film: Document, *, with_phone: bool) -> Encoded:
    """Encode all frames of a film."""
    encoder = Encoder()
    json = encoder.film(film)
    phone_film = phone_of(film) if with_phone else None
    if phone_film is None:
        return Encoded(film, json, encoder.sizes)
    phone = encode_all_frames(phone_film, with_phone=False)
    json = add_phone_to_close_ups(json, film)
    return Encoded(film, json | {"phone": phone.json}, encoder.sizes, phone)


def next_film(
    before: Encoded, film: Document, *, with_phone: bool
) -> tuple[Encoded, dict[str, Json] | None]:
    """Return the encoding of a film, and the patch that leads to it. If the film shares no frame
    with the one before, there is no patch.

    >>> from k8sedu.stage import Frame, Scene
    >>> from k8sedu.stage.animation.splice import splice_films
    >>> def film(*times):
    ...     return Document(title="", frames=[Frame(t, "", "", Scene(shapes=())) for t in times])
    >>> first = film(0, 10, 20)
    >>> second = splice_films(first, film(15), kept=2)
    >>> after, patch = next_film(
    ...     encode_all_frames(first, with_phone=False), second, with_phone=False
    ... )
    >>> [step["t"] for step in patch["rest"]["frames"]], len(after.json["frames"])
    ([15], 3)
    """
    kept_count = count_shared_frames(before.film.frames, film.frames)
    phone_film = phone_of(film) if with_phone else None
    if not kept_count or (phone_film is not None and before.phone is None):
        return encode_all_frames(film, with_phone=with_phone), None
    sizes = before.sizes[kept_count - 1]
    encoder = Encoder(after=sizes)
    tail = encoder.rest(film, kept_count)
    if with_phone:
        tail = add_phone_to_close_ups(tail, film)
    tail["stops"] = _compute_tail_stops(before.json["stops"][kept_count - 1], film, kept_count)
    tail["poster"] = min(before.json["poster"], len(film.frames) - 1)
    patch = {"kept": kept_count, "tables": sizes._asdict(), "rest": tail}
    if before.film.script and film.script:
        kept_lines = _count_shared_lines(before.film.script.lines, film.script.lines)
        patch["kept_lines"] = kept_lines
        tail["script"]["lines"] = film.script.lines[kept_lines:]
    json = _apply_patch(before.json, patch)
    if film.script and film.script.is_extension:
        json |= _pack_old_rows(json)
    phone = None
    if phone_film is not None and before.phone is not None:
        phone, phone_patch = next_film(before.phone, phone_film, with_phone=False)
        json["phone"] = phone.json
        patch["phone"] = phone_patch or {"kept": 0, "rest": phone.json}
    return Encoded(film, json, before.sizes[:kept_count] + encoder.sizes, phone), patch


def unpack_rows(json: dict[str, Json]) -> dict[str, Json]:
    """Return an encoded film with plain lists in place of compressed ones, as JSON needs them."""
    lists = {name: list(rows) for name, rows in json.items() if isinstance(rows, PackedList)}
    phone = json.get("phone")
    if phone and (plain_phone := unpack_rows(phone)) is not phone:
        return json | lists | {"phone": plain_phone}
    return json | lists if lists else json


def _pack_old_rows(json: dict[str, Json]) -> dict[str, Json]:
    long_names = (name for name in ("frames", *TABLES) if len(json[name]) > 2 * RECENT_ROWS)
    return {name: PackedList.of(json[name], plain=RECENT_ROWS) for name in long_names}


def _splice_rows(rows: Sequence[Json], kept_count: int, new_rows: list[Json]) -> Sequence[Json]:
    if isinstance(rows, PackedList):
        return rows.splice(kept_count, new_rows)
    return [*rows[:kept_count], *new_rows]


def _count_shared_lines(old: Sequence[ListedLine], new: Sequence[ListedLine]) -> int:
    """Return how many lines at the beginning of a script have not changed."""
    return sum(takewhile(bool, map(eq, old, new, strict=False)))


def _compute_tail_stops(
    last_kept_stop: list[int], film: Document, kept_count: int
) -> list[list[int]]:
    """Return the timing from the last kept frame on, whose transition to the next has changed."""
    first = kept_count - 1
    frames = film.frames[first:]
    jumps = tuple(
        jump._replace(steps=tuple(step - first for step in jump.steps if step >= first))
        for jump in film.jumps
    )
    timing = stops(replace(film, frames=frames, jumps=jumps, phone=None))
    read_ms = last_kept_stop[0]
    return [[read_ms, timing[0].move_ms], *(list(stop) for stop in timing[1:])]


def _apply_patch(json: dict[str, Json], patch: dict[str, Json]) -> dict[str, Json]:
    kept_count = patch["kept"]
    tail = patch["rest"]
    tables = {name: _splice_rows(json[name], patch["tables"][name], tail[name]) for name in TABLES}
    frames = _splice_rows(json["frames"], kept_count, tail["frames"])
    # The tail's timing begins one frame earlier than its frames (see `_compute_tail_stops`).
    timing = json["stops"][: kept_count - 1] + tail["stops"]
    icons = json["icons"] | tail["icons"]
    patched = {**tail, **tables, "frames": frames, "stops": timing, "icons": icons}
    if "kept_lines" in patch:
        lines = json["script"]["lines"][: patch["kept_lines"]] + tail["script"]["lines"]
        patched["script"] = tail["script"] | {"lines": lines}
    return patched
