"""The text tracks of an MP4: one with each step's title and caption, and one with its state.

A track needs no encoder, because its samples are only a length and a text. So it starts as the copy
of an empty one.

Source: the format `tx3g` (3GPP Timed Text), which FFmpeg calls `mov_text`.
"""

import io
import struct
from collections.abc import Iterator
from fractions import Fraction
from itertools import pairwise
from typing import Any

from k8sedu.language import Words
from k8sedu.stage.export.pages import Pages
from k8sedu.stage.export.playback import Playback
from k8sedu.stage.rendering.alternatives import join_sentences

CAPTIONS = Words("Captions", "字幕")
STATE = Words("What the picture shows", "画面中的状态")
LANGUAGE_CODE = Words("eng", "zho")
TICKS_PER_SECOND = 1_000
MAX_SAMPLE_LETTERS = 16_000
"""A sample has at most 65,535 bytes, and a letter up to four."""
FONT = b"Sans-Serif"
FONT_ID = 1
FONT_SIZE = 16
CENTERED = 1
AT_BOTTOM = -1
BLACK = 0x000000FF
WHITE = 0xFFFFFFFF


def add_text_tracks(av: Any, file: Any, pages: Pages, playback: Playback) -> list[Any]:
    """Add the tracks that have any text to a file, and return their packets."""
    times_ms = [*map(playback.start_ms, pages.steps), playback.length_ms]
    tracks = {
        CAPTIONS: list(_list_captions(pages)),
        STATE: [pages.describe_state(step) for step in pages.steps],
    }
    packets = []
    for name, texts in tracks.items():
        if not any(texts):
            continue
        with av.open(io.BytesIO(_write_empty_track()), format="mp4") as template:
            stream = file.add_stream_from_template(template.streams[0])
        stream.metadata["language"] = LANGUAGE_CODE.in_(pages.language)
        stream.metadata["handler_name"] = name.in_(pages.language)
        for text, (start_ms, end_ms) in zip(texts, pairwise(times_ms), strict=True):
            if start_ms < end_ms:
                packets.append(_pack_text(av, stream, text, range(start_ms, end_ms)))
    return packets


def _list_captions(pages: Pages) -> Iterator[str]:
    """What the video leaves out may be the answer to a question, so the track omits it, too."""
    for page in pages:
        title = page.title if pages.options.title else ""
        caption = page.caption if pages.options.caption else ""
        yield join_sentences([title, caption])


def _pack_text(av: Any, stream: Any, text: str, period_ms: range) -> Any:
    content = text[:MAX_SAMPLE_LETTERS].encode(errors="replace")
    packet = av.Packet(struct.pack(">H", len(content)) + content)
    packet.stream = stream
    packet.time_base = Fraction(1, TICKS_PER_SECOND)
    packet.pts = packet.dts = period_ms.start
    packet.duration = len(period_ms)
    return packet


def _write_empty_track() -> bytes:
    """Return as much of an MP4 as FFmpeg needs to find a text track and its style."""
    first_data_reference = struct.pack(">6xH", 1)
    placement = struct.pack(">4xbbI8x", CENTERED, AT_BOTTOM, BLACK)
    style = struct.pack(">4xHxBI", FONT_ID, FONT_SIZE, WHITE)
    fonts = _write_box(b"ftab", struct.pack(">HHB", 1, FONT_ID, len(FONT)), FONT)
    entry = _write_box(b"tx3g", first_data_reference, placement, style, fonts)
    formats = _write_box(b"stsd", struct.pack(">4xI", 1), entry)
    media = _write_box(
        b"mdia",
        _write_box(b"mdhd", struct.pack(">12xI8x", TICKS_PER_SECOND)),
        _write_box(b"hdlr", struct.pack(">8x4s13x", b"sbtl")),
        _write_box(b"minf", _write_box(b"stbl", formats)),
    )
    return _write_box(b"moov", _write_box(b"trak", media))


def _write_box(kind: bytes, *contents: bytes) -> bytes:
    header = struct.Struct(">I4s")
    content = b"".join(contents)
    return header.pack(header.size + len(content), kind) + content
